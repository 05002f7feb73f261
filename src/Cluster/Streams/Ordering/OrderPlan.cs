using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Finds where a pipeline must restore the order of its items. The other tasks write no stamps and sort nothing.</summary>
internal static class OrderPlan
{
    /// <summary>Whether a task needs a <see cref="Stamper"/>.</summary>
    public static bool UsesStamps(StreamCode code, int task) => WritesStamps(code, task) || NeedsSortedInput(code, task);

    /// <summary>Whether the records for a task have stamps. Folded pairs need no order.</summary>
    public static bool ReceivesStamps(StreamCode code, int task) => code.NodeOf(task) is IOperatorNode && UsesStamps(code, task);

    /// <summary>Whether the results for a sink have stamps. A running group, and a SQL query, emit from one silo in an epoch.</summary>
    public static bool ReceivesStamps(StreamCode code, IOutputNode output)
    {
        return !IsDirect(code, [(Node)output]) && TasksOf(code, [(Node)output]).Any(EmitsOrderedItems);

        bool EmitsOrderedItems(int task) => task == 0 || !(code.IsRunning(task) || code.NodeOf(task) is SqlNode or RowQueryNode);
    }

    /// <summary>Whether a task takes its records from an <see cref="OrderedInbox"/>.</summary>
    public static bool NeedsInbox(StreamCode code, int task, int silos) => ReceivesStamps(code, task) && code.NodeOf(task) switch
    {
        // Even direct inputs wait: if two partitions reached a key against the order of their stamps, sorting would swap its results.
        IOperatorNode { EmitsOnArrival: true } and Node node => silos > 1 || !IsDirect(code, node.Parts.Inputs),
        ITableJoinNode and Node join => !IsDirect(code, [join.Parts.Inputs[1]]),
        _ => false,
    };

    private static bool WritesStamps(StreamCode code, int task) =>
        code.Outputs.Any(output => code.IsIn((Node)output, task) && ReceivesStamps(code, output))
        || code.Edges.Any(edge => edge.From == task && NeedsStamps(code, edge.To));

    private static bool NeedsStamps(StreamCode code, int task) =>
        ReceivesStamps(code, task) || SortsByStamps(code, (Node)code.NodeOf(task));

    /// <summary>A window join has the stamps in the keys of its pairs.</summary>
    private static bool SortsByStamps(StreamCode code, Node node) =>
        node.GetType().Name == typeof(JoinNode<,,,>).Name && node.Parts.Inputs.Any(input => !IsDirect(code, [input]));

    private static bool NeedsSortedInput(StreamCode code, int task) =>
        task > 0 && code.NodeOf(task) is IOperatorNode { OrderedInput: { } input } && !IsDirect(code, [input]);

    /// <summary>Whether all items of a source's partition take one path, on the silo that reads them.</summary>
    private static bool IsDirect(StreamCode code, IReadOnlyList<Node> nodes) => TasksOf(code, nodes) switch
    {
        [0] => true,
        [var task] => code.NodeOf(task) is ICallNode and Node call && IsDirect(code, call.Parts.Inputs),
        _ => false,
    };

    private static int[] TasksOf(StreamCode code, IReadOnlyList<Node> nodes) =>
        [.. Enumerable.Range(0, code.Tasks).Where(task => nodes.Any(node => code.IsIn(node, task)))];
}
