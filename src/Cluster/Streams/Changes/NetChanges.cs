using System.Runtime.InteropServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// Reduces a table's changes to the last row of each primary key, so that their order no longer matters. Rows are
/// <see cref="TextValues"/> that begin with their key.
/// </summary>
internal sealed class NetChanges(int keyColumns)
{
    /// <summary>Whether the table loses its earlier rows first.</summary>
    public bool IsCleared { get; init; }

    /// <summary>Whether an earlier row was updated or deleted.</summary>
    public bool ChangesEarlierRows { get; private set; }

    /// <summary>
    /// The row of each key, which is empty if it was deleted. PostgreSQL does not log a large value that an update leaves as it is. Such a
    /// value is that of the earlier row with the key <c>Origin</c>.
    /// </summary>
    public Dictionary<byte[], (byte[] Row, byte[]? Origin)> Rows { get; } = new(KeyComparer.Instance);

    /// <summary>Takes a row's unchanged values from its predecessor. Without one, the row was set aside, and stays absent.</summary>
    public static byte[] Complete(ReadOnlySpan<byte> row, ReadOnlySpan<byte> earlier)
    {
        var whole = new RowWriter();
        for (TextValues values = new(row), old = new(earlier); !earlier.IsEmpty && values.MoveNext();)
            whole.Write(old.MoveNext() && values.IsUnchanged ? old.Encoded : values.Encoded);

        return whole.Written.ToArray();
    }

    /// <param name="oldKey">Empty for an insert.</param>
    /// <param name="row">Empty for a delete.</param>
    public void Add(byte[] oldKey, byte[] row)
    {
        byte[]? origin = null;
        if (oldKey.Length > 0)
        {
            ref var old = ref CollectionsMarshal.GetValueRefOrAddDefault(Rows, oldKey, out var isKnown);
            isKnown |= IsCleared;
            ChangesEarlierRows |= !isKnown;
            if (LacksValues(row))
            {
                row = isKnown ? Complete(row, old.Row) : row;
                origin = !isKnown ? oldKey : LacksValues(row) ? old.Origin : null;
            }

            old = ([], null);
        }

        if (row.Length > 0)
            Rows[row[..^TextValues.Skip(row, keyColumns).Length]] = (row, origin);
    }

    private static bool LacksValues(byte[] row)
    {
        for (var values = new TextValues(row); values.MoveNext();)
        {
            if (values.IsUnchanged)
                return true;
        }

        return false;
    }
}
