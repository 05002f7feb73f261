namespace Cluster.Streams;

/// <summary>A change to a table or a view. Applying all changes in order gives its current rows.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Before">The whole row before an update or a delete; otherwise the default value.</param>
/// <param name="After">The whole row after an insert or an update; otherwise the default value.</param>
/// <param name="Time">
/// When the change was committed or, for a view, detected, in UTC. It never decreases. The first snapshot has
/// <see cref="DateTime.MinValue"/>.
/// </param>
public sealed record RowChange<T>(ChangeKind Kind, T? Before, T? After, DateTime Time = default);

/// <summary>The kind of a <see cref="RowChange{T}"/>.</summary>
public enum ChangeKind
{
    /// <summary>A row was inserted, or is part of a snapshot.</summary>
    Insert,

    /// <summary>A row was updated. Its key may have changed, too.</summary>
    Update,

    /// <summary>A row was deleted.</summary>
    Delete,

    /// <summary>All rows are gone: the table was truncated, or a new snapshot follows.</summary>
    Clear,
}
