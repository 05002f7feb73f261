using System.Text.Json;
using Cluster.Learning;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;

namespace Cluster.Silo.Compute;

/// <summary>A model that the silo runs for a code worker, because it needs a network from the silo's own program.</summary>
internal sealed class SiloModel(OwnSilo silo, ModelUpload file, ModelDescription description) : ServedModel
{
    public override ModelDescription Description => description;

    public override IEnumerable<ModelPrediction> Predict(JsonElement[] rows) =>
        silo.Ask(gate => gate.PredictAsync(silo.Key, file, JsonSerializer.SerializeToUtf8Bytes(rows)));
}
