using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A changing table that events can be joined with. Create one with <c>AsTable</c>.</summary>
/// <typeparam name="TKey">The type of the key that joins look rows up by.</typeparam>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed class StreamTable<TKey, TRow>
{
    internal StreamTable(TableKind kind, Node changes, params Delegate[] functions) =>
        (Kind, Changes, Functions) = (kind, changes, functions);

    internal TableKind Kind { get; }

    internal Node Changes { get; }

    /// <summary>The key selector, which registers lack, and the filters.</summary>
    internal IReadOnlyList<Delegate> Functions { get; }

    /// <summary>Keeps the rows that pass a predicate. A change that makes a row fail it deletes that row.</summary>
    public StreamTable<TKey, TRow> Where(Func<TRow, bool> predicate)
    {
        ArgumentNullException.ThrowIfNull(predicate);
        return new(Kind, Changes, [.. Functions, predicate]);
    }
}

/// <summary>Creates tables from streams.</summary>
public static class StreamTableExtensions
{
    /// <summary>
    /// Creates a table in which each event replaces the row with its key. After <c>WithTime</c> the event with the latest time wins, and
    /// otherwise the last one read. On running groups, the table holds their current results, and several may share a key.
    /// </summary>
    /// <param name="rows">The events.</param>
    /// <param name="keySelector">Returns the key of a row.</param>
    /// <param name="hasAllChanges">Confirms that earlier operators hide no update or deletion of a row from the table.</param>
    /// <exception cref="ArgumentException">An earlier operator, such as <c>Where</c>, could leave stale rows in the table.</exception>
    public static StreamTable<TKey, T> AsTable<T, TKey>(this EventStream<T> rows, Func<T, TKey> keySelector, bool hasAllChanges = false)
    {
        ArgumentNullException.ThrowIfNull(rows);
        ArgumentNullException.ThrowIfNull(keySelector);
        if (OriginsOf(rows.Node).Select(ChangingResults.Changes).Distinct().ToList() is not [var areGroups])
            throw new ArgumentException("A table cannot mix running groups with other rows. Make two tables.", nameof(rows));

        if (!areGroups && !hasAllChanges && PathOf(rows.Node).OfType<IEventNode>().Select(source => source.EventType).Append(typeof(T))
            .Any(type => Is(type, typeof(RowChange<>)) || Is(type, typeof(ChangedRegister<>))))
        {
            throw new ArgumentException(
                "This table would keep rows that were deleted or got another key. Call AsTable(row => row.Id) on the row changes "
                + "themselves, or AsTable() on the registers. If that never happens, pass hasAllChanges: true.", nameof(rows));
        }

        return new(areGroups ? TableKind.Groups : TableKind.Upserts, Unfiltered(rows.Node, areGroups || hasAllChanges), keySelector);
    }

    /// <summary>Creates a copy of the table or view that the changes come from.</summary>
    /// <param name="changes">The changes.</param>
    /// <param name="keySelector">Returns the key of a row. It need not be unique, and updates may change it.</param>
    /// <param name="hasAllChanges">Confirms that earlier operators hide no update or deletion of a row from the table.</param>
    /// <exception cref="ArgumentException">The changes are filtered, or come from several sources or an operator with state.</exception>
    public static StreamTable<TKey, T> AsTable<T, TKey>(
        this EventStream<RowChange<T>> changes, Func<T, TKey> keySelector, bool hasAllChanges = false)
    {
        ArgumentNullException.ThrowIfNull(changes);
        ArgumentNullException.ThrowIfNull(keySelector);
        return OriginsOf(changes.Node).ToList() is [IEventNode]
            ? new(TableKind.Changes, Unfiltered(changes.Node, hasAllChanges), keySelector)
            : throw new ArgumentException(
                "A table needs the changes of one source in their order. Call AsTable before Concat and operators with state.",
                nameof(changes));
    }

    /// <summary>Creates a table of the registers' values, keyed by their names.</summary>
    /// <param name="changes">The changes.</param>
    /// <param name="hasAllChanges">Confirms that earlier operators hide no update or deletion of a row from the table.</param>
    /// <exception cref="ArgumentException">The changes are filtered.</exception>
    public static StreamTable<string, T> AsTable<T>(this EventStream<ChangedRegister<T>> changes, bool hasAllChanges = false)
    {
        ArgumentNullException.ThrowIfNull(changes);
        return new(TableKind.Registers, Unfiltered(changes.Node, hasAllChanges));
    }

    // A dropped event cannot count as a deletion: the filter may just pick this table's events from a source with several kinds.
    private static Node Unfiltered(Node rows, bool hasAllChanges) => hasAllChanges || !PathOf(rows).Any(Filters)
        ? rows
        : throw new ArgumentException(
            "A Where, SelectMany or inner join before AsTable can drop an update, and the table would keep the old row. Filter with "
            + "AsTable(...).Where(...) instead. If it drops only events that are not about the table's rows, pass hasAllChanges: true.");

    private static bool Filters(Node node) => node is SelectUtf8Node or ITableJoinNode { Settings.IsLeft: false }
        || Is(node.GetType(), typeof(WhereNode<>)) || Is(node.GetType(), typeof(SelectManyNode<,>));

    private static bool Is(Type type, Type generic) => type.IsGenericType && type.GetGenericTypeDefinition() == generic;

    /// <summary>The nodes that rows have passed since their source or their last aggregation.</summary>
    private static IEnumerable<Node> PathOf(Node node) => node switch
    {
        IOperatorNode => PathOf(node.Parts.Inputs[0]).Prepend(node),
        IGatheringNode => [],
        _ => node.Parts.Inputs.SelectMany(PathOf).Prepend(node),
    };

    private static IEnumerable<Node> OriginsOf(Node node) =>
        node is IGatheringNode or IEventNode ? [node] : node.Parts.Inputs.SelectMany(OriginsOf);
}
