using System.Globalization;
using Cluster.Shared;

namespace Cluster.Cli.Learning;

/// <summary>A cross-validated model, as <c>learning fit</c> reports it.</summary>
/// <param name="Model">The name for <c>--model</c>.</param>
/// <param name="Scale">Whether it had <c>--scale</c>.</param>
/// <param name="Dates">Whether it had <c>--dates</c>.</param>
/// <param name="Score">The mean of the scores; null if the model was left out.</param>
/// <param name="Deviation">Their standard deviation.</param>
/// <param name="Scores">The accuracy or R² of each fold.</param>
/// <param name="Error">Why the model was left out.</param>
internal sealed record RankedModel(
    string Model, bool Scale, bool Dates, double? Score, double? Deviation, IReadOnlyList<double> Scores, string? Error)
{
    /// <summary>The name of the metric that ranked the models.</summary>
    public required string Metric { get; init; }

    /// <summary>Its mean over the folds; null if the model was left out, or gives no probabilities for it.</summary>
    public double? MetricScore { get; init; }

    /// <summary>The ranking; empty without a cross-validation.</summary>
    public static RankedModel[] From(IReadOnlyList<ModelTrial> trials, ModelMetric metric) => trials[0].Score is null ? [] :
    [
        .. trials.Select(trial => new RankedModel(
            trial.Name, trial.Choice.IsScaled, trial.Choice.HasDates, trial.Score, trial.Deviation, trial.Scores, trial.Error)
        {
            Metric = metric.Name,
            MetricScore = metric.MeanOf(trial.Folds),
        }),
    ];

    public static void Write(Terminal terminal, RankedModel[] ranking, ModelMetric metric)
    {
        if (ranking.Length == 0)
            return;
        terminal.Output.WriteLine($"cross-validation in {ranking[0].Scores.Count} folds of the training rows");
        var table = PlainTable.Create("MODEL");
        var isExtra = metric.Name is not ("accuracy" or "r2");
        if (isExtra)
            table.AddColumn(PlainTable.Column(metric.Title.ToUpperInvariant(), right: true));
        table.AddColumn(PlainTable.Column(metric.IsOfClasses ? "ACCURACY" : "R²", right: true));
        table.AddColumn(PlainTable.Column("DEVIATION", right: true));
        foreach (var model in ranking.Where(model => model.Error is null))
        {
            string[] ranked = isExtra ? [Number(model.MetricScore)] : [];
            table.AddTexts([model.Options(), .. ranked, Number(model.Score), Number(model.Deviation)]);
        }

        terminal.OutputConsole().Write(table);
        if (ranking.Length > 1 && Array.Exists(ranking, model => model is { Error: null, MetricScore: null }))
            terminal.Output.WriteLine("models without this score rank last; --metric balanced-accuracy compares them too");
        foreach (var model in ranking.Where(model => model.Error is not null))
            terminal.Output.WriteLine($"left out {model.Model}: {model.Error}");
        terminal.Output.WriteLine();
        if (ranking.Length > 1)
            terminal.Output.WriteLine($"best: --model {ranking[0].Options()}");
        if (ranking is [{ Model: "svc" or "linear-svc" }, _, ..])
            terminal.Output.WriteLine("this model gives no probabilities; --metric log-loss chooses one that does");
    }

    private static string Number(double? number) => string.Create(CultureInfo.InvariantCulture, $"{number:0.0000}");

    private string Options() => $"{Model}{(Scale ? " --scale" : "")}{(Dates ? " --dates" : "")}";
}
