using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>The kind of a node's items. The numeric values are persisted.</summary>
internal enum RowKind
{
    Events = 0,

    /// <summary>The results of windows with fixed bounds.</summary>
    Windows = 1,

    /// <summary>The results of sessions.</summary>
    Sessions = 2,

    /// <summary>Rows that may be retracted.</summary>
    Changes = 3,
}

/// <summary>Refuses pipelines in which an operator or a sink could not follow the changes of running groups.</summary>
internal static class ChangingResults
{
    /// <summary>Whether some items of a node may be retracted.</summary>
    public static bool Changes(Node node) => node switch
    {
        IOperatorNode own => own.Changes,
        IGatheringNode => node is not IKeptRowsNode && !EventTime.HasWindows(node),
        _ => node.Parts.Inputs.Any(Changes),
    };

    /// <summary>The distinct kinds of a node's items.</summary>
    public static RowKind[] KindsOf(Node node) => node switch
    {
        IGatheringNode when Changes(node) => [RowKind.Changes],
        IEventNode or IGatheringNode when !EventTime.HasWindows(node) => [RowKind.Events],
        IWindowNode { Settings: { IsLate: false } windows } => [windows.IsSession ? RowKind.Sessions : RowKind.Windows],
        _ => [.. node.Parts.Inputs.SelectMany(KindsOf).Distinct()],
    };

    /// <exception cref="ArgumentException">A change would be lost or counted again.</exception>
    public static void Check(StreamCode code)
    {
        foreach (var own in Enumerable.Range(1, code.Tasks - 1).Select(code.NodeOf).OfType<IOperatorNode>())
        {
            if (((Node)own).Parts.Inputs.Where((input, index) => Changes(input) && !own.TakesChanges(index)).Any())
            {
                throw new ArgumentException(
                    $"The results of running groups change, and the {own.Title} would treat each change as an event. "
                    + "Apply it to the events themselves, or to the results of windows.");
            }
        }

        var folded = code.Edges.Where(edge => code.NodeOf(edge.To) is not IOperatorNode);
        if (folded.FirstOrDefault(edge => code.IsRunning(edge.From) && !code.IsRegrouped(edge.To)) is { } edge)
        {
            throw new ArgumentException(
                $"The results of the running {code.TitleOf(edge.From)} change, and the {code.TitleOf(edge.To)} would count each change. "
                + "Windows take no running groups, and a group takes them only with other running groups. Group the events themselves.");
        }

        foreach (var output in code.Outputs.Where(output => !output.HasKeys).Cast<Node>())
        {
            if (FollowsChangingRows(output))
            {
                throw new ArgumentException(
                    $"The rows of LiveRows and of their joins can disappear, and {StreamPieces.TitleOf(output)} can only append. "
                    + "Use ToView, a KeyedTableOutput, a PostgresOutput with keys, or a RegisterOutput.");
            }

            if (FollowsRunningTop(output))
            {
                throw new ArgumentException(
                    $"Rows can leave a running Top, and {StreamPieces.TitleOf(output)} can only append. "
                    + "Use ToView, a PostgresOutput with keys, or a RegisterOutput, or put a window before Top.");
            }

            // The values of running groups, and their extremes, make a log whose last row of a key is right.
            var regrouped = Enumerable.Range(1, code.Tasks - 1).Where(task => code.IsIn(output, task) && code.IsRegrouped(task))
                .FirstOrDefault(task => !StreamPieces.HasOnlyExtremes((Node)code.NodeOf(task)));
            if (regrouped > 0)
            {
                throw new ArgumentException(
                    $"The {code.TitleOf(regrouped)} groups running groups, so its rows can disappear, "
                    + $"and {StreamPieces.TitleOf(output)} can only append. Use ToView, a PostgresOutput with keys, or a RegisterOutput.");
            }
        }
    }

    private static bool FollowsRunningTop(Node node) => Changes(node) && (node is ITopNode || node.Parts.Inputs.Any(FollowsRunningTop));

    private static bool FollowsChangingRows(Node node) =>
        Changes(node) && (node is IChangingRowsNode || node.Parts.Inputs.Any(FollowsChangingRows));
}
