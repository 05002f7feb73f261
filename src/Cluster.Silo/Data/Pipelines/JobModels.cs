using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Learning;
using Cluster.Learning.Serving;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>The published models of a job on this silo. Their errors fail the job, since another attempt would repeat them.</summary>
internal sealed class JobModels(ModelLoader? loader)
{
    private const int ShownLetters = 200;

    private readonly LoadedModels _loaded = new();

    public TaskModel Open(PinnedModel pinned)
    {
        var (number, file) = pinned.Version!;
        var title = $"Version {number} of the model {pinned.Name}";
        try
        {
            var model = _loaded.Get(loader ?? throw new LearningFailedException("Call AddClusterLearning on all silos."), file);
            return new TaskModel(model.Description with { Version = number }, rows => model.PredictOrBlame(
                rows, (row, e) => new InputException($"{title} rejects the row {Shown(rows[row])}: {e.Message}", e)));
        }
        catch (LearningFailedException e)
        {
            throw new InputException($"{title} cannot be loaded. {e.Message}", e);
        }
    }

    private static string Shown(JsonElement row) => row.GetRawText() is var text && text.Length > ShownLetters
        ? $"{text[..ShownLetters]}..."
        : text;
}
