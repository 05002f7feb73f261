using System.Buffers.Binary;

namespace Cluster.Registers.Protocol;

/// <summary>
/// The registers that hold transaction decisions. They are few and shared, because even a deleted register takes disk space until a sweep.
/// Each holds a table of the decisions that may still be needed.
/// </summary>
/// <remarks>
/// A transaction's first entry is final until it is removed. A commit entry may be removed only after all its promises are settled. So a
/// reader that finds no entry, and then finds the promise still pending, knows that the transaction had not yet committed.
/// </remarks>
internal static class DecisionRegisters
{
    /// <summary>The reserved name prefix of decision registers.</summary>
    public const string Prefix = "$decisions/";

    /// <summary>The prefix of registers that hold the newest fencing token with which a transaction has required a lock.</summary>
    public const string FencePrefix = "$fences/";

    /// <summary>The prefix of registers that hold the undelivered messages of committed transactions.</summary>
    public const string OutboxPrefix = "$outbox/";

    private const int Count = 1024;
    private const int NameBytes = 3 * sizeof(long) + sizeof(int);
    private const int EntryBytes = NameBytes + 1;

    public static string NameOf(RegisterPromise promise)
    {
        var hash = unchecked((((ulong)promise.Coordinator * 31) + (ulong)promise.Number) * 0x9E3779B97F4A7C15UL);
        return $"{Prefix}{(hash >> 32) % Count}";
    }

    /// <summary>Returns the table's decision on a promise: true for commit, false for abort, null if undecided.</summary>
    public static bool? Find(ReadOnlySpan<byte> table, RegisterPromise promise)
    {
        var place = PlaceOf(table, promise);
        return place < 0 ? null : table[place + NameBytes] != 0;
    }

    /// <summary>Returns the table with a decision added. The promise must not have an entry yet.</summary>
    public static byte[] With(ReadOnlySpan<byte> table, RegisterPromise promise, bool isCommitted)
    {
        var larger = new byte[table.Length + EntryBytes];
        table.CopyTo(larger);
        WriteName(larger.AsSpan(table.Length), promise);
        larger[^1] = isCommitted ? (byte)1 : (byte)0;
        return larger;
    }

    /// <summary>Returns the table without the promise's entry, or null if there is no such entry.</summary>
    public static byte[]? Without(ReadOnlySpan<byte> table, RegisterPromise promise)
    {
        var place = PlaceOf(table, promise);
        return place < 0 ? null : [.. table[..place], .. table[(place + EntryBytes)..]];
    }

    /// <summary>Writes the fixed-length ID of a promise, and returns its length.</summary>
    public static int WriteName(Span<byte> to, RegisterPromise promise)
    {
        BinaryPrimitives.WriteInt64LittleEndian(to, promise.StartedAt);
        BinaryPrimitives.WriteInt64LittleEndian(to[8..], promise.Coordinator);
        BinaryPrimitives.WriteInt64LittleEndian(to[16..], promise.Number);
        BinaryPrimitives.WriteInt32LittleEndian(to[24..], promise.Attempt);
        return NameBytes;
    }

    public static RegisterPromise ReadName(ReadOnlySpan<byte> from) => new(
        BinaryPrimitives.ReadInt64LittleEndian(from),
        BinaryPrimitives.ReadInt64LittleEndian(from[8..]),
        BinaryPrimitives.ReadInt64LittleEndian(from[16..]),
        BinaryPrimitives.ReadInt32LittleEndian(from[24..]));

    private static int PlaceOf(ReadOnlySpan<byte> table, RegisterPromise promise)
    {
        if (table.Length % EntryBytes != 0)
            throw new FormatException($"A decision register holds {table.Length} bytes, which is not a multiple of {EntryBytes}.");
        Span<byte> name = stackalloc byte[NameBytes];
        WriteName(name, promise);
        for (var place = 0; place < table.Length; place += EntryBytes)
        {
            if (table.Slice(place, NameBytes).SequenceEqual(name))
                return place;
        }

        return -1;
    }
}
