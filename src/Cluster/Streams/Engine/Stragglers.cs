using System.Buffers.Binary;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Session events that arrive after their input's clock has passed their timestamp. They wait in the key's state until no future event can
/// change whether they are late, so the result does not depend on timing.
/// </summary>
internal static class Stragglers
{
    /// <summary>The window that a straggler waits in: from its time to just after its clock. It does not merge.</summary>
    public static TimeWindow WindowOf(long time, DateTimeKind kind, long clock) => new(time, clock + 1, kind);

    /// <summary>
    /// The watermark at which a window is first checked. A straggler is due at most one gap after its time, as its clock may be wrong.
    /// </summary>
    public static long DueOf(in TimeWindow window, long gap) => window.Merges ? window.End : Math.Min(window.End, window.Start + gap);

    /// <summary>
    /// Writes the key of a pair that keeps the event itself, in case it is late: the session's key, the event, and the key's length.
    /// </summary>
    public static void WriteKey(RowWriter to, ReadOnlySpan<byte> name, ReadOnlySpan<byte> row)
    {
        to.Write(name);
        to.Write(row);
        to.WriteWord((uint)name.Length, sizeof(int));
    }

    /// <summary>The part of a pair's key that names its group.</summary>
    public static ReadOnlySpan<byte> NameOf(IGatheringNode node, in TimeWindow window, ReadOnlySpan<byte> key) =>
        key[..(window.HasRows ? NameLength(key) : node.PlaceLength(key))];

    /// <summary>Returns the event's bytes, if they were kept, and whether only idleness made the event late.</summary>
    public static ReadOnlySpan<byte> RowOf(ReadOnlySpan<byte> key, out bool isByIdleness)
    {
        isByIdleness = key[NameLength(key)] == 1;
        return key[(NameLength(key) + 1)..^sizeof(int)];
    }

    private static int NameLength(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);
}
