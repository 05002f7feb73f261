using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>The role of a <see cref="JoinRow"/>. The numeric values are persisted.</summary>
internal enum JoinRole : byte
{
    /// <summary>An event of the left input.</summary>
    Event = 0,

    /// <summary>An event of the right input of an interval join.</summary>
    Other = 1,

    /// <summary>A table row that replaces the one with its key.</summary>
    Upsert = 2,

    /// <summary>An upsert that leaves its key without a row.</summary>
    Tombstone = 3,

    /// <summary>A table row that is added to those with its key.</summary>
    Insert = 4,

    /// <summary>Removes an equal inserted row.</summary>
    Retract = 5,

    /// <summary>Removes all inserted rows.</summary>
    Clear = 6,

    /// <summary>The time before which the versions of a key are no longer known.</summary>
    Horizon = 7,
}

/// <summary>An event or a table row, as a join sends, keeps and stores it. Times are in ticks.</summary>
internal sealed class JoinRow(JoinRole role, byte[] key, long time, DateTimeKind kind, byte[] value)
{
    public JoinRole Role { get; } = role;

    /// <summary>The encoded join key.</summary>
    public byte[] Key { get; } = key;

    public long Time { get; } = time;

    public DateTimeKind Kind { get; } = kind;

    /// <summary>The encoded event or row.</summary>
    public byte[] Value { get; } = value;

    /// <summary>The clock of the event's input when it was read.</summary>
    public long Clock { get; private init; }

    /// <summary>Rises with the order of arrival, and is unique within a key group.</summary>
    public long Id { get; set; }

    /// <summary>The first time at which a table row is no longer valid.</summary>
    public long Until { get; set; } = long.MaxValue;

    /// <summary>The sort position of a waiting event's results. See <see cref="Stamper.Suspend"/>.</summary>
    public byte[]? Stamp { get; set; }

    public bool IsMatched { get; set; }

    /// <summary>Whether the row belongs to the state.</summary>
    public bool IsKept { get; set; }

    /// <summary>Whether an earlier epoch has stored the row.</summary>
    public bool IsStored { get; set; }

    /// <summary>Whether the row has changed in this epoch.</summary>
    public bool IsChanged { get; set; }

    public static void Write(RowWriter to, JoinRole role, ReadOnlySpan<byte> key, in ItemTime time, ReadOnlySpan<byte> value)
    {
        to.Write((byte)role);
        to.WriteCount(key.Length);
        to.Write(key);
        to.WriteNumber((ulong)time.Ticks);
        to.Write((byte)time.Kind);
        to.WriteCount(value.Length);
        to.Write(value);
        to.WriteNumber((ulong)time.Own);
    }

    public static JoinRow Read(RowReader from) =>
        new((JoinRole)from.ReadByte(), ReadBytes(from), ReadNumber(from), (DateTimeKind)from.ReadByte(), ReadBytes(from))
        {
            Clock = ReadNumber(from),
        };

    public static long ReadNumber(RowReader from) => (long)from.ReadWord(from.ReadByte());

    private static byte[] ReadBytes(RowReader from) => from.Read(from.ReadCount()).ToArray();
}
