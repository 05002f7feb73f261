using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Convergent;

/// <summary>The newest weaker write to a register. A null value is a tombstone.</summary>
/// <remarks>
/// Each weaker write carries the newest strong version that its replica knew, and is ordered by that first. A strong write therefore
/// supersedes every weaker write that had not seen it. A weaker write based on it is visible until the next write.
/// </remarks>
internal sealed record LastWriterWins(WeakVersion Version, byte[]? Value) : IConvergent<LastWriterWins>
{
    public static LastWriterWins Empty { get; } = new(default, null);

    public ulong Digest => Version.Digest;

    public LastWriterWins Merge(LastWriterWins other) => other.Version > Version ? other : this;
}
