using System.Text.Json;
using Cluster.Learning.Protocol;
using Orleans.Concurrency;

namespace Cluster.Learning.Serving;

/// <summary>
/// Serves a model on this silo, loading it on first use. Each call gets the current version from the catalog, so a new version takes effect
/// immediately.
/// </summary>
[StatelessWorker(1), Reentrant]
[GrainType("modelserver")]
internal sealed class ModelServerGrain(ModelLoader loader) : Grain, IModelServerGrain
{
    private ServedVersion? _version;
    private Task<ServedModel>? _model;

    public async Task<IReadOnlyList<ModelPrediction>> PredictAsync(byte[] rows, CancellationToken cancellationToken)
    {
        var (version, model) = await FindAsync(cancellationToken);
        return await Task.Run<IReadOnlyList<ModelPrediction>>(
            () =>
            {
                using var document = JsonDocument.Parse(rows);
                var named = new RowNames(model.Description).Fit(document.RootElement);
                return [.. model.Predict(named).Select(prediction => prediction with { Version = version })];
            },
            cancellationToken);
    }

    public async Task<ModelDescription> DescribeAsync(CancellationToken cancellationToken)
    {
        var (version, model) = await FindAsync(cancellationToken);
        return model.Description with { Version = version };
    }

    public async Task<ModelDescription> CheckAsync(ModelUpload upload, CancellationToken cancellationToken) =>
        (await loader.LoadAsync(upload)).Description;

    private async Task<(int Version, ServedModel Model)> FindAsync(CancellationToken cancellationToken)
    {
        var current = await FindVersionAsync(cancellationToken);
        if (_model is null || _model.IsFaulted || _version?.File.Id != current.File.Id)
            _model = loader.LoadAsync(current.File);
        _version = current;
        return (current.Number, await _model);
    }

    private async Task<ServedVersion> FindVersionAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await GrainFactory.GetGrain<IModelCatalogGrain>(0).FindAsync(this.GetPrimaryKeyString(), cancellationToken);
        }
        catch (Exception e) when (_version is not null && e is TimeoutException or OrleansException)
        {
            // The catalog's silo or its storage is unavailable. Keep serving the last known version.
            return _version!;
        }
    }
}
