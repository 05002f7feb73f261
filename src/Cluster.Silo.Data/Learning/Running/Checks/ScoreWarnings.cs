namespace Cluster.Learning.Running;

/// <summary>Warns of scores that are too bad or too good to trust.</summary>
internal static class ScoreWarnings
{
    // A sound model often predicts fewer rows perfectly by luck.
    private const int MinPerfectNumbers = 20;
    private const int MinPerfectClasses = 100;
    private const double PerfectR2 = 0.9999;

    public static IEnumerable<string> Of(ModelScore score, TableView view, string[] classes)
    {
        if (score.MeanSquaredError > 0 && score is { Score: <= 0, Rows: > 1 })
            yield return "The model does not beat the baseline: the mean of these rows predicts them at least as well.";
        if (score.Classes.ElementAtOrDefault(classes.Length) is { } unseen)
        {
            yield return $"In {unseen.Rows:N0} of {score.Rows:N0} rows, the target is a class that did not occur in training, so they "
                + $"count as wrong. The table has {Unseen(view)}, and the model knows {MarkerWarnings.Quote(classes)}.";
        }

        var present = score.Classes.Take(classes.Length).Index().Where(one => one.Item.Rows > 0).ToList();
        var isPerfect = score is { MeanSquaredError: not null, Score: >= PerfectR2, Rows: >= MinPerfectNumbers }
            || (present.Count > 1 && score is { Score: 1, Rows: >= MinPerfectClasses });
        if (isPerfect)
        {
            yield return "The score is perfect, which is rare on new rows. Check that the model has not learned these rows, and that its "
                + "columns do not give the target away together.";
        }

        if (present.Count < 2)
            yield break;
        if (score.Score <= score.BaselineScore)
        {
            yield return $"The model does not beat the baseline: always predicting '{present.MaxBy(one => one.Item.Rows).Item.Name}' is at "
                + "least as accurate. For a rare class, check its recall and precision.";
        }
        else if (score.LogLoss >= score.BaselineLogLoss)
        {
            yield return "The model's probabilities do not beat the baseline: the shares of the classes have a lower log loss.";
        }

        var missed = present.FindAll(one => score.ConfusionMatrix.All(predicted => predicted[one.Index] == 0));
        if (missed.Count > 0)
        {
            yield return $"The model never predicts {MarkerWarnings.Quote(missed.Select(one => one.Item.Name))} for these rows. "
                + "Try ClassWeight=balanced, or use the probabilities.";
        }
    }

    private static string Unseen(TableView view) => view.Target is { Codes: { } codes } target
        ? MarkerWarnings.Quote(view.Source.Columns[target.Index].Categories.Where((_, i) => codes[i] == target.Others))
        : "other numbers";
}
