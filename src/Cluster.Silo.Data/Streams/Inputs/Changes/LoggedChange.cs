using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Sql.Splitting;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A change with its rows as text. It is a truncation if it has no row.</summary>
/// <param name="Before">The old row.</param>
/// <param name="After">The new row.</param>
/// <param name="Relations">The tables or partitions; null for a row of a snapshot.</param>
/// <param name="Lsn">The address of the transaction's commit record.</param>
/// <param name="Steps">The <see cref="LogPosition.Steps"/> after the change.</param>
/// <param name="Time">The commit time.</param>
internal readonly record struct LoggedChange(
    string?[]? Before, string?[]? After, uint[]? Relations = null, ulong Lsn = 0, long Steps = 0, DateTime Time = default)
{
    /// <summary>The columns that the relation had when the change was logged.</summary>
    public LoggedRelation Shape { get; init; } = null!;

    /// <summary>Whether the log has the whole old row, if there is one. Otherwise it has the columns of the replica identity.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The ID of the transaction.</summary>
    public uint Transaction { get; init; }

    /// <summary>The number of the feed's table, once it is known.</summary>
    public int Table { get; init; }

    public bool IsTruncation => Before is null && After is null;

    public long Size => SizeOf(Before) + SizeOf(After);

    private static long SizeOf(string?[]? row)
    {
        var size = 0L;
        foreach (var value in row ?? [])
            size += value?.Length ?? 0;

        return size;
    }
}

/// <summary>The columns of a relation, as the log announces them before its changes.</summary>
/// <param name="Names">Their names.</param>
/// <param name="Types">The IDs of their types.</param>
/// <param name="Identity">The places of those in the replica identity.</param>
internal sealed record LoggedRelation(string[] Names, uint[] Types, int[] Identity)
{
    /// <summary>Whether the replica identity consists of the columns in these places.</summary>
    public bool IsIdentity(int[] places) => places.Length > 0 && places.Order().SequenceEqual(Identity);
}
