using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Promises;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>Decides which registers a sweep removes. Times are microseconds since 1970.</summary>
internal static class Garbage
{
    public static long TimeOf(DateTimeOffset time) => (time.UtcTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond;

    /// <summary>Whether a register is deleted or has a time to live. False while it holds a pending promise.</summary>
    public static bool IsDeletedOrExpiring(ReadOnlySpan<byte> held) => EndOf(held) is not null;

    /// <summary>Whether a register was changed last before a time, and was deleted or had expired by then.</summary>
    public static bool IsOver(ReadOnlySpan<byte> held, long changedAt, long before) => changedAt < before && EndOf(held) <= before / 1000;

    /// <inheritdoc cref="IsOver(ReadOnlySpan{byte}, long, long)"/>
    public static bool IsOver(LastWriterWins value, long before) =>
        IsOver(value.Value, (value.Version.At.Physical - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond, before);

    /// <summary>The expiry time in milliseconds; null if the value never expires.</summary>
    private static long? EndOf(ReadOnlySpan<byte> held)
    {
        var stored = RegisterContent.WithoutVersion(held);
        return stored.IsEmpty ? long.MinValue : StoredValue.EndMilliseconds(stored);
    }
}
