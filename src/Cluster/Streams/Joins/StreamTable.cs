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

    /// <summary>The key selector and the test for deletions, if the table has them.</summary>
    internal IReadOnlyList<Delegate> Functions { get; }
}

/// <summary>Creates tables from streams.</summary>
public static class StreamTableExtensions
{
    /// <summary>
    /// Creates a table in which each event replaces the row with its key. After <c>WithTime</c> the event with the latest time wins, and
    /// otherwise the last one read. On running groups, the table holds their current results, and several may share a key.
    /// </summary>
    public static StreamTable<TKey, T> AsTable<T, TKey>(this EventStream<T> rows, Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(rows);
        ArgumentNullException.ThrowIfNull(keySelector);
        var generic = typeof(T).IsGenericType ? typeof(T).GetGenericTypeDefinition() : null;
        return generic == typeof(RowChange<>) || generic == typeof(ChangedRegister<>)
            ? throw new ArgumentException(
                "This table would keep deleted rows. For row changes, select the key from the row, as in AsTable(row => row.Id). "
                + "For registers, call AsTable(), or pass isDeleted.", nameof(keySelector))
            : new(KindOf(rows.Node), rows.Node, keySelector);
    }

    /// <summary>Creates a table in which each event replaces or deletes the row with its key.</summary>
    /// <param name="rows">The events. After <c>WithTime</c> the one with the latest time wins, and otherwise the last one read.</param>
    /// <param name="keySelector">Returns the key of an event.</param>
    /// <param name="isDeleted">Returns whether an event deletes the row.</param>
    public static StreamTable<TKey, T> AsTable<T, TKey>(this EventStream<T> rows, Func<T, TKey> keySelector, Func<T, bool> isDeleted)
    {
        ArgumentNullException.ThrowIfNull(rows);
        ArgumentNullException.ThrowIfNull(keySelector);
        ArgumentNullException.ThrowIfNull(isDeleted);
        return new(KindOf(rows.Node), rows.Node, keySelector, isDeleted);
    }

    /// <summary>
    /// Creates a copy of the table or view that the changes come from. The key need not be unique, and updates may change it.
    /// </summary>
    /// <exception cref="ArgumentException">The changes come from several sources, or from an operator with state.</exception>
    public static StreamTable<TKey, T> AsTable<T, TKey>(this EventStream<RowChange<T>> changes, Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(changes);
        ArgumentNullException.ThrowIfNull(keySelector);
        return OriginsOf(changes.Node).ToList() is [IEventNode]
            ? new(TableKind.Changes, changes.Node, keySelector)
            : throw new ArgumentException(
                "A table needs the changes of one source in their order. Call AsTable before Concat and operators with state.",
                nameof(changes));
    }

    /// <summary>Creates a table of the registers' values, keyed by their names.</summary>
    public static StreamTable<string, T> AsTable<T>(this EventStream<ChangedRegister<T>> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        return new(TableKind.Registers, changes.Node);
    }

    private static TableKind KindOf(Node rows) => OriginsOf(rows).Select(ChangingResults.Changes).Distinct().ToList() is [var areGroups]
        ? areGroups ? TableKind.Groups : TableKind.Upserts
        : throw new ArgumentException("A table cannot mix running groups with other rows. Make two tables.", nameof(rows));

    private static IEnumerable<Node> OriginsOf(Node node) =>
        node is IGatheringNode or IEventNode ? [node] : node.Parts.Inputs.SelectMany(OriginsOf);
}
