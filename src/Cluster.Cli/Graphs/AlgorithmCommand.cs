using System.CommandLine;
using System.Globalization;
using System.Numerics;
using Cluster.Cli.Jobs;
using Cluster.Cli.Json;
using Cluster.Cli.Learning;
using Cluster.Graphs;

namespace Cluster.Cli.Graphs;

/// <summary>Reads a graph, runs one algorithm, and prints its top vertices.</summary>
internal abstract class AlgorithmCommand<T> : CliCommand
    where T : struct, INumber<T>
{
    private const int IdWidth = 150;

    private readonly TableArguments _table = new() { HasFeatures = false };
    private readonly string[] _headers;

    private readonly Option<string?> _from =
        Column("--from", "where edges begin. Default: source, src, from, or the first without a header.");

    private readonly Option<string?> _to = Column("--to", "where edges end. Default: target, dst, to, or the second without a header.");

    private readonly IntegerOption _top = new(
        "--top", "N", min: 0, max: 100_000, byDefault: 10, "How many rows to print.");

    private readonly Option<string?> _out = new("--out", "--output")
    {
        Description = "Write a row for every vertex to a .csv, .tsv or .parquet file.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _spreadsheet = new("--spreadsheet")
    {
        Description = "Write --out for a spreadsheet: IDs such as =1+1 and 007 get a leading apostrophe, so that they stay text.",
    };

    protected AlgorithmCommand(string name, string description, params string[] headers) : base(name, description)
    {
        _headers = headers;
        Add(_from);
        Add(_to);
        Add(_top);
        Add(_out);
        Add(_spreadsheet);
        _table.AddTo(this);
    }

    protected Option<string?> Weight { get; } = Column(
        "--weight", "of the edges' weights, or '' for none. Default: for paths, the column weight if there is one; otherwise none.");

    /// <summary>Whether the algorithm uses a column named weight without being asked to.</summary>
    protected virtual bool FindsWeight => false;

    protected Option<bool> Undirected { get; } = new("--undirected") { Description = "Each edge leads in both directions." };

    public sealed override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var output = InputPaths.ResolveOutput(context.Arguments.GetValue(_out), context.Terminal);
        await using var connection = await context.ConnectAsync(cancellationToken);
        await using var graph = await ReadAsync(context, connection.Client.Graphs, cancellationToken);
        context.WriteWarnings(graph.Warnings);

        var (query, count) = (Query(graph, context.Arguments), context.Arguments.GetValue(_top));
        var result = await FitProgress.ShowAsync(
            context, progress => query.RunAsync(count, output, context.Arguments.GetValue(_spreadsheet), progress, cancellationToken),
            Name);
        string[] warnings = [.. graph.Warnings, .. result.Warnings];
        context.WriteWarnings(result.Warnings);

        var top = result.Top.Select(entry => new VertexDocument(entry.Key, double.CreateChecked(entry.Value))).ToList();
        if (context.Json)
        {
            context.WriteDocument(
                new GraphDocument(graph.Vertices, graph.Edges, result.Count, result.Rounds, result.HasConverged, top, output, warnings),
                CliJson.Documents.GraphDocument);
            return ExitCode.Ok;
        }

        context.WriteLine($"vertices: {graph.Vertices:N0}, edges: {graph.Edges:N0}, {Summary(result)}");
        var table = PlainTable.Create(_headers);
        foreach (var (vertex, value) in top)
            table.AddTexts(KeyText.Display(vertex, IdWidth), value.ToString("G12", CultureInfo.InvariantCulture));
        if (top.Count > 0)
            context.Terminal.OutputConsole().Write(table);
        context.WriteNote(output is null ? null : $"wrote {output}");
        return ExitCode.Ok;
    }

    protected abstract GraphQuery<T> Query(Graph graph, ParseResult arguments);

    protected abstract string Summary(GraphResult<T> result);

    private static Option<string?> Column(string name, string what) =>
        new(name) { Description = $"The column {what}", HelpName = "COLUMN" };

    private Task<Graph> ReadAsync(CommandContext context, ClusterGraphs graphs, CancellationToken cancellationToken)
    {
        var options = new GraphOptions
        {
            From = context.Arguments.GetValue(_from),
            To = context.Arguments.GetValue(_to),
            Weight = context.Arguments.GetValue(Weight) ?? (FindsWeight ? null : ""),
            Undirected = context.Arguments.GetValue(Undirected),
            Format = _table.OptionsOf(context.Arguments),
        };
        return _table.ReadAsync(context, options, graphs.ReadQueryAsync, graphs.ReadTableAsync, graphs.ReadFilesAsync, cancellationToken);
    }
}

/// <summary>The JSON of all graph commands. <c>Count</c> is that of <see cref="GraphResult{T}"/>.</summary>
internal sealed record GraphDocument(
    long Vertices, long Edges, long Count, int Rounds, bool Converged, IReadOnlyList<VertexDocument> Top, string? Output,
    IReadOnlyList<string> Warnings);

internal sealed record VertexDocument(string Vertex, double Value);
