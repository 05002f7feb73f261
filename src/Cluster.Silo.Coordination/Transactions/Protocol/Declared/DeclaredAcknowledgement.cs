using System.Collections.Immutable;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// The requests whose results a caller no longer needs: all up to <paramref name="Through"/>, except <paramref name="Open"/>. An
/// acknowledgment is never revoked.
/// </summary>
/// <param name="Through">The highest request number that the caller has assigned.</param>
/// <param name="Open">The requests whose results the caller still waits for.</param>
internal sealed record DeclaredAcknowledgement(long Through, ImmutableSortedSet<long> Open)
{
    public static DeclaredAcknowledgement None { get; } = new(0, []);

    /// <summary>Whether the caller waits for the answer to a request.</summary>
    public bool IsOpen(long number) => number > Through || Open.Contains(number);

    /// <summary>Merges two acknowledgments, in either order.</summary>
    public DeclaredAcknowledgement With(DeclaredAcknowledgement other)
    {
        var (older, newer) = Through < other.Through ? (this, other) : (other, this);
        return newer with { Open = newer.Open.Except(newer.Open.Where(number => !older.IsOpen(number))) };
    }
}
