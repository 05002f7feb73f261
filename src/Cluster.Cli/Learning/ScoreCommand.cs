using Cluster.Cli.Json;
using Cluster.Learning;
using Cluster.Shared;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning score NAME FILE</c>: compares the versions of a model.</summary>
internal sealed class ScoreCommand : CliCommand
{
    private readonly ModelNameArgument _name = new();
    private readonly TableArguments _table = new() { UnclearAsStrings = true };

    public ScoreCommand() : base("score", "Compares the versions of a published model on new rows that have the target.")
    {
        Add(_name);
        _table.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster learning score churn june.csv",
        "cluster learning score churn --table customers --json | jq .versions[].score.rocAuc",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var rows = await _table.ReadAsync(context, connection.Client.Learning, cancellationToken);
        var versions = await connection.Client.Models.ScoreAsync(context.Arguments.GetRequiredValue(_name), rows, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(new ScoreDocument(versions, ModelChoice.FileWarnings(rows)), CliJson.Documents.ScoreDocument);
            return ExitCode.Ok;
        }

        var table = PlainTable.Create("VERSION");
        foreach (var name in new[] { "MODEL", "TARGET", "ROWS", "SCORES" })
            table.AddColumn(PlainTable.Column(name, right: name == "ROWS"));
        foreach (var (version, isServed, score, _) in versions)
        {
            table.AddTexts(
            [
                $"{version.Number}{(isServed ? "*" : "")}", version.Kind, FitReport.Short(version.Origin?.Target ?? ""),
                score is null ? "" : FitReport.Whole(score.Rows), score is null ? "none" : ModelMetric.Summary(score.ToMetrics()),
            ]);
        }

        context.Terminal.OutputConsole().Write(table);
        foreach (var baseline in ModelMetric.Baselines(versions))
            context.WriteLine($"baseline: {baseline}");
        context.WriteNote("* the version being served");
        context.WriteWarnings(ModelMetric.Warnings(versions, rows));
        return ExitCode.Ok;
    }
}

/// <summary>The output of <c>learning score --json</c>. The warnings are about the files; each score has its own.</summary>
internal sealed record ScoreDocument(IReadOnlyList<VersionScore> Versions, IReadOnlyList<string> Warnings);
