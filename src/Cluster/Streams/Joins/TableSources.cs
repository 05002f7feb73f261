using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Finds the sources that a pipeline's tables are made of.</summary>
internal static class TableSources
{
    /// <summary>
    /// The sources of events that wait for the sources of tables, by their numbers. Sources that would wait for each other do not, and
    /// neither does one that feeds both sides of a join.
    /// </summary>
    public static ILookup<int, int> Awaited(StreamCode code)
    {
        // An earlier join's table does not count among the events. It would wait for them, and that cycle would cancel their wait for it.
        var waits = (
            from node in Enumerable.Range(1, code.Tasks - 1).Select(code.NodeOf).OfType<ITableJoinNode>().Cast<Node>()
            from events in Of(code, node.Parts.Inputs[0], skipsTables: true)
            from table in Of(code, node.Parts.Inputs[1])
            select (Events: events, Table: table)).ToList();
        return waits.Where(wait => !Leads(wait.Table, wait.Events, [])).ToLookup(wait => wait.Events, wait => wait.Table);

        bool Leads(int from, int to, HashSet<int> seen)
        {
            if (from == to)
                return true;

            return seen.Add(from) && waits.Exists(wait => wait.Events == from && Leads(wait.Table, to, seen));
        }
    }

    /// <summary>Rejects a table whose path matches no file. A typing error would otherwise leave all events without a match.</summary>
    public static async Task ThrowIfMissingAsync(StreamCode code, IConnections connections, CancellationToken cancellationToken)
    {
        foreach (var source in Awaited(code).SelectMany(tables => tables).Distinct().Select(number => code.Sources[number]))
        {
            if (await source.Open(connections).IsMissingAsync(cancellationToken).ConfigureAwait(false))
            {
                throw new ClusterException(
                    $"A table is read from {StreamPieces.TitleOf((Node)source)}, which matches no file. "
                    + "Correct the path, or create an empty file if the table starts empty.");
            }
        }
    }

    /// <summary>Adds to a source's piece whether an upgrade may read it again: it keeps its events, and only tables take them.</summary>
    public static StreamPiece DescribeSource(StreamCode code, int source, StreamPiece piece)
    {
        return piece with { MayReload = piece.Name is null && !code.Outputs.Cast<Node>().Concat(code.Views.Cast<Node>()).Any(Uses) };

        bool Uses(Node node) => node == code.Sources[source] || node.Parts.Inputs.Where((_, index) => !IsTable(node, index)).Any(Uses);

        static bool IsTable(Node node, int input) => node is ITableJoinNode && input == 1 && node.Parts.Inputs[input].IsMapped;
    }

    /// <summary>Adds the sources of its table to a join's piece. Running groups fill their table again by themselves.</summary>
    public static StreamPiece DescribeState(StreamCode code, int task, StreamPiece piece) =>
        code.NodeOf(task) is Node node and ITableJoinNode { Settings.Kind: not TableKind.Groups }
            ? piece with { TableSources = string.Join(' ', Of(code, node.Parts.Inputs[1])) }
            : piece;

    private static IEnumerable<int> Of(StreamCode code, Node node, bool skipsTables = false) => node is IEventNode
        ? [code.Sources.Index().First(source => source.Item == node).Index]
        : node.Parts.Inputs.Take(skipsTables && node is ITableJoinNode ? 1 : int.MaxValue)
            .SelectMany(input => Of(code, input, skipsTables)).Distinct();
}
