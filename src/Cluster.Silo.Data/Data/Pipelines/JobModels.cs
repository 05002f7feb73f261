using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Learning;
using Cluster.Learning.Serving;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>The published models of a job on this silo. Their errors fail the job, since another attempt would repeat them.</summary>
internal sealed class JobModels(ModelLoader? loader)
{
    /// <summary>Precedes the example in a task's warning. The job keeps one example for each model.</summary>
    public const string Example = " The first is: ";

    private const int ShownLetters = 200;

    private readonly LoadedModels _loaded = new();

    public TaskModel Open(PinnedModel pinned, Action<string> warn)
    {
        var (number, file) = pinned.Version!;
        var title = $"Version {number} of the model {pinned.Name}";
        try
        {
            var model = _loaded.Get(loader ?? throw new LearningFailedException("Call AddClusterLearning on all silos."), file);
            var hasWarned = false;
            return new TaskModel(model.Description with { Version = number }, (rows, areNamed) =>
            {
                var made = Predict(model, title, rows, areNamed);
                if (!hasWarned && Array.Find(made, one => one.Warnings.Count > 0) is { } first)
                {
                    warn($"{title} has warnings for some items (PredictedItem.Warnings).{Example}{Shown(first.Warnings[0])}");
                    hasWarned = true;
                }

                return made;
            });
        }
        catch (LearningFailedException e)
        {
            throw new InputException($"{title} cannot be loaded. {e.Message}", e);
        }
    }

    private static ModelPrediction[] Predict(ServedModel model, string title, List<object?[]> rows, bool areNamed)
    {
        try
        {
            return model is ServedTrainedModel trained ? [.. trained.Predict(rows)] : PredictJson();
        }
        catch (LearningFailedException)
        {
            // The slower call finds the row to blame.
            return PredictJson();
        }

        ModelPrediction[] PredictJson()
        {
            var names = model.Description.Inputs.Select(input => input.Name).ToList();
            var all = JsonSerializer.SerializeToElement(rows.Select(row => areNamed ? names.Zip(row).ToDictionary() : row[0]));
            return model.PredictOrBlame([.. all.EnumerateArray()], (row, e) =>
                new InputException($"{title} rejects the row {Shown(all[row].GetRawText())}: {e.Message}", e));
        }
    }

    private static string Shown(string text) => text.Length > ShownLetters ? $"{text[..ShownLetters]}..." : text;
}
