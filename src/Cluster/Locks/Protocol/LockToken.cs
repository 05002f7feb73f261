using System.Globalization;

namespace Cluster.Locks.Protocol;

/// <summary>
/// A fencing token has 64 bits: the shard epoch in the high bits and a counter in the low bits. Each activation acquires a unique epoch by
/// compare-and-set, so tokens increase across activations.
/// </summary>
internal static class LockToken
{
    /// <summary>Allows over a trillion tokens per epoch.</summary>
    public const int CounterBits = 40;

    /// <summary>Allows over eight million epochs while keeping tokens positive.</summary>
    public const long MaxEpoch = (1L << (63 - CounterBits)) - 1;

    public const long MaxCounter = (1L << CounterBits) - 1;

    public static long Of(long epoch, long counter) => (epoch << CounterBits) | counter;

    public static long Epoch(long token) => token >> CounterBits;

    /// <summary>Epoch and counter with a dot between them.</summary>
    public static string Format(long token) => string.Create(CultureInfo.InvariantCulture, $"{Epoch(token)}.{token & MaxCounter}");
}
