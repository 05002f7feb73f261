using System.CommandLine;
using System.Globalization;
using Cluster.Graphs;

namespace Cluster.Cli.Graphs;

/// <summary><c>cluster graph</c>: algorithms on a table of edges.</summary>
internal sealed class GraphCommand : Command
{
    public GraphCommand() : base("graph", "Finds ranks, components, shortest paths and triangles in a table of edges.")
    {
        Add(new PageRankCommand());
        Add(new ComponentsCommand());
        Add(new PathsCommand());
        Add(new TrianglesCommand());
    }
}

/// <summary><c>cluster graph pagerank PATH</c>.</summary>
internal sealed class PageRankCommand : AlgorithmCommand<double>
{
    private readonly Option<double> _damping = new("--damping")
    {
        Description = "The probability of following an edge instead of jumping to any vertex.",
        HelpName = "FRACTION",
        DefaultValueFactory = _ => 0.85,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var damping)
                || damping is not (>= 0 and <= 0.999))
            {
                result.AddError($"--damping {text} is not a number from 0 to 0.999, such as 0.85.");
            }
            return damping;
        },
    };

    private readonly NullableIntegerOption _rounds = new(
        "--rounds", "N", min: 1, max: int.MaxValue, "The exact number of rounds. Default: until the ranks converge.");

    public PageRankCommand() : base("pagerank", "Ranks the vertices by PageRank.", "VERTEX", "RANK")
    {
        Add(Weight);
        Add(Undirected);
        Add(_damping);
        Add(_rounds);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster graph pagerank links.csv",
        "cluster graph pagerank --table payments --from payer --to payee --weight amount --out store://main/ranks.parquet",
    ];

    protected override GraphQuery<double> Query(Graph graph, ParseResult arguments) =>
        graph.PageRank(arguments.GetValue(_damping), arguments.GetValue(_rounds), weighted: arguments.GetValue(Weight) is [_, ..]);

    protected override string Summary(GraphResult<double> result) =>
        $"rounds: {result.Rounds:N0}{(result.HasConverged ? "" : ", not converged")}";
}

/// <summary><c>cluster graph components PATH</c>.</summary>
internal sealed class ComponentsCommand() : AlgorithmCommand<long>(
    "components", "Finds the connected components, ignoring directions. Each is named by its smallest vertex.", "COMPONENT", "VERTICES")
{
    public override IReadOnlyList<string> Examples => ["cluster graph components friends.csv --from person --to friend --out groups.csv"];

    protected override GraphQuery<long> Query(Graph graph, ParseResult arguments) => graph.ConnectedComponents();

    protected override string Summary(GraphResult<long> result) => $"components: {result.Count:N0}";
}

/// <summary><c>cluster graph paths PATH --source ID</c>.</summary>
internal sealed class PathsCommand : AlgorithmCommand<double>
{
    private readonly Option<string> _source =
        new("--source") { Description = "The vertex to start from.", HelpName = "ID", Required = true };

    public PathsCommand() : base("paths", "Computes the length of the shortest path from one vertex to each other.", "VERTEX", "DISTANCE")
    {
        Add(_source);
        Add(Weight);
        Add(Undirected);
    }

    public override IReadOnlyList<string> Examples => ["cluster graph paths roads.csv --source Lisbon --weight km --undirected"];

    protected override bool FindsWeight => true;

    protected override GraphQuery<double> Query(Graph graph, ParseResult arguments) =>
        graph.ShortestPaths(arguments.GetRequiredValue(_source));

    protected override string Summary(GraphResult<double> result) => $"reached: {result.Count:N0}";
}

/// <summary><c>cluster graph triangles PATH</c>.</summary>
internal sealed class TrianglesCommand() : AlgorithmCommand<long>(
    "triangles", "Counts the triangles at each vertex, ignoring directions, loops and repeated edges.", "VERTEX", "TRIANGLES")
{
    public override IReadOnlyList<string> Examples => ["cluster graph triangles 'links/*.parquet' --json | jq .count"];

    protected override GraphQuery<long> Query(Graph graph, ParseResult arguments) => graph.Triangles();

    protected override string Summary(GraphResult<long> result) => $"triangles: {result.Count:N0}";
}
