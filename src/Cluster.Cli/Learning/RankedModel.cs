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
    /// <summary>The ranking; empty without a cross-validation.</summary>
    public static RankedModel[] From(IReadOnlyList<ModelTrial> trials) => trials[0].Score is null ? [] :
    [
        .. trials.Select(trial => new RankedModel(
            trial.Name, trial.Choice.IsScaled, trial.Choice.HasDates, trial.Score, trial.Deviation, trial.Scores, trial.Error)),
    ];

    public static void Write(Terminal terminal, RankedModel[] ranking, bool hasClasses)
    {
        if (ranking.Length == 0)
            return;
        terminal.Output.WriteLine($"cross-validation in {ranking[0].Scores.Count} folds of the training rows");
        var table = PlainTable.Create("MODEL");
        table.AddColumn(PlainTable.Column(hasClasses ? "ACCURACY" : "R²", right: true));
        table.AddColumn(PlainTable.Column("DEVIATION", right: true));
        foreach (var model in ranking.Where(model => model.Error is null))
            table.AddTexts([model.Options(), Number(model.Score), Number(model.Deviation)]);
        terminal.OutputConsole().Write(table);
        foreach (var model in ranking.Where(model => model.Error is not null))
            terminal.Output.WriteLine($"left out {model.Model}: {model.Error}");
        terminal.Output.WriteLine();
        if (ranking.Length > 1)
            terminal.Output.WriteLine($"best: --model {ranking[0].Options()}");
    }

    private static string Number(double? number) => string.Create(CultureInfo.InvariantCulture, $"{number:0.0000}");

    private string Options() => $"{Model}{(Scale ? " --scale" : "")}{(Dates ? " --dates" : "")}";
}
