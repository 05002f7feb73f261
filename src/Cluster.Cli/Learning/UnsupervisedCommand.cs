using Cluster.Cli.Json;
using Cluster.Learning;

namespace Cluster.Cli.Learning;

/// <summary>Fits a model without a target on all rows of a table.</summary>
internal abstract class UnsupervisedCommand : CliCommand
{
    private readonly TableArguments _table = new();
    private readonly PipelineArguments _pipeline;

    protected UnsupervisedCommand(string name, string description, string exampleSettings) : base(name, description)
    {
        _pipeline = new PipelineArguments(exampleSettings);
        _table.AddTo(this);
        _pipeline.AddTo(this);
    }

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var table = await _table.ReadAsync(context, connection.Client.Learning, cancellationToken);
        var pipeline = _pipeline.Choice(context).Pipeline(Estimator(context), table.Schema);
        var model = await FitProgress.ShowAsync(context, progress => pipeline.FitAsync(table, progress, cancellationToken));
        var report = model.Report;
        context.WriteWarnings(report.Warnings);

        var published = await _pipeline.KeepAsync(context, connection.Client, model, null, cancellationToken);
        if (context.Json)
        {
            string[] warnings = [.. report.Warnings, .. PublishCommand.WarningsOf(published)];
            var document = new UnsupervisedDocument(report.Rows, report.Rounds, report.KMeans, report.PCA, warnings);
            context.WriteDocument(document, CliJson.Documents.UnsupervisedDocument);
            return ExitCode.Ok;
        }

        UnsupervisedReport.Write(context.Terminal, table, report);
        if (published is not null)
            context.WriteNote($"published as version {published.Version} of {published.Name}");

        return ExitCode.Ok;
    }

    protected abstract UnsupervisedEstimator Estimator(CommandContext context);
}

/// <summary><c>cluster learning kmeans PATH</c>.</summary>
internal sealed class KMeansCommand : UnsupervisedCommand
{
    private readonly IntegerOption _clusters = new(
        "--clusters", "N", min: 1, max: 1000, byDefault: new KMeans().NClusters, "The number of clusters.");

    private readonly IntegerOption _randomState = new(
        "--random-state", "N", min: 0, max: int.MaxValue, byDefault: 0,
        "The random seed. The same seed gives the same clusters as in scikit-learn.");

    public KMeansCommand() : base("kmeans", "Groups the rows of a table into clusters.", "NInit=10, MaxIter=1000")
    {
        Add(_clusters);
        Add(_randomState);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster learning kmeans customers.csv --clusters 4 --scale --drop id --publish segments",
        "cluster learning kmeans digits.csv --clusters 10 --components 0.9 --set NInit=10 --json | jq .kMeans.silhouette",
    ];

    protected override UnsupervisedEstimator Estimator(CommandContext context) =>
        new KMeans { NClusters = context.Arguments.GetValue(_clusters), RandomState = (uint)context.Arguments.GetValue(_randomState) };
}

/// <summary><c>cluster learning pca PATH</c>.</summary>
internal sealed class PcaCommand() : UnsupervisedCommand("pca", "Finds the principal components of a table.", "Whiten=true")
{
    public override IReadOnlyList<string> Examples =>
    [
        "cluster learning pca wine.csv --scale",
        "cluster learning pca wine.csv --scale --components 2 --save wine.onnx",
    ];

    protected override UnsupervisedEstimator Estimator(CommandContext context) => new PCA();
}

/// <summary>The JSON output of <c>learning kmeans</c> and <c>learning pca</c>.</summary>
internal sealed record UnsupervisedDocument(long Rows, int Rounds, KMeansReport? KMeans, PCAReport? Pca, IReadOnlyList<string> Warnings);
