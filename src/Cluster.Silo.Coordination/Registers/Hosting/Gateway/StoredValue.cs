using System.Buffers.Binary;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>The format of a value on a replica: a layout byte, an optional expiry time, then the client's bytes.</summary>
internal static class StoredValue
{
    private const byte Plain = 0;
    private const byte Expiring = 1;
    private const int ExpiryBytes = 8;

    /// <summary>Adds the header. Null means an absent value and stays null.</summary>
    public static byte[]? Wrap(byte[]? value, DateTimeOffset? ends)
    {
        if (value is null)
            return null;
        if (ends is null)
            return [Plain, .. value];
        var stored = new byte[1 + ExpiryBytes + value.Length];
        stored[0] = Expiring;
        BinaryPrimitives.WriteInt64LittleEndian(stored.AsSpan(1), ends.Value.ToUnixTimeMilliseconds());
        value.CopyTo(stored, 1 + ExpiryBytes);
        return stored;
    }

    /// <summary>Returns the client's bytes, or null if the value is absent or has expired.</summary>
    public static byte[]? Unwrap(byte[]? stored, DateTimeOffset now) => stored switch
    {
        null => null,
        [Plain, .. var value] => value,
        [Expiring, ..] when stored.Length > ExpiryBytes => HasEnded(stored, now) ? null : stored[(1 + ExpiryBytes)..],
        _ => throw new FormatException(
            $"A register holds a value of layout {(stored.Length == 0 ? "none" : stored[0])}, which this version does not know."),
    };

    /// <summary>Returns the length of the client's bytes, or 0 if the value is absent.</summary>
    public static int LengthOf(byte[]? stored) => stored is null ? 0 : stored.Length - (stored is [Expiring, ..] ? 1 + ExpiryBytes : 1);

    /// <summary>Tests a plain value's bytes without copying them.</summary>
    public static bool HasBytes(byte[]? stored, Func<ReadOnlySpan<byte>, bool> condition) =>
        stored is [Plain, ..] && condition(stored.AsSpan(1));

    /// <summary>Parses a plain value's bytes without copying them. Returns the default for any other value.</summary>
    public static T? Read<T>(byte[]? stored, Func<ReadOnlySpan<byte>, T> read) => stored is [Plain, ..] ? read(stored.AsSpan(1)) : default;

    /// <summary>Returns the expiry time, or null if the value never expires.</summary>
    public static DateTimeOffset? EndOf(byte[]? stored) =>
        EndMilliseconds(stored) is { } end ? DateTimeOffset.FromUnixTimeMilliseconds(end) : null;

    public static bool HasEnded(byte[]? stored, DateTimeOffset now) => EndMilliseconds(stored) <= now.ToUnixTimeMilliseconds();

    /// <summary>Returns the expiry time in Unix milliseconds, or null if the value never expires.</summary>
    public static long? EndMilliseconds(ReadOnlySpan<byte> stored) =>
        stored is [Expiring, ..] && stored.Length > ExpiryBytes ? BinaryPrimitives.ReadInt64LittleEndian(stored[1..]) : null;

    /// <summary>Returns the expiry of a time to live that starts now. Null means never, or after the year 9999.</summary>
    public static DateTimeOffset? EndAfter(TimeSpan? timeToLive, TimeProvider time)
    {
        if (timeToLive is not { } lasts)
            return null;
        var now = time.GetUtcNow();
        return lasts < DateTimeOffset.MaxValue - now ? now + lasts : null;
    }
}
