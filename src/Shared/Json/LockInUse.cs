using System.Globalization;
using Cluster.Locks;

namespace Cluster.Shared;

/// <summary>A lock or semaphore in use.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsSemaphore">Whether it is a semaphore. A lock and a semaphore with the same name are independent.</param>
/// <param name="Holders">One exclusive holder, or the readers, or the permit holders.</param>
/// <param name="Waiters">The waiters, in queue order.</param>
/// <param name="ETag">A tag of the holders. A break that names it is refused once they have changed.</param>
internal sealed record LockInUse(
    string Name, bool IsSemaphore, IReadOnlyList<LockInUse.Holder> Holders, IReadOnlyList<LockInUse.Waiter> Waiters, string ETag)
{
    public static LockInUse From(LockStatus status) => new(
        status.Name,
        status.IsSemaphore,
        [
            .. status.Holders.Select(h =>
                new Holder(h.Client, h.Mode, h.Permits, Token(h.FencingToken), h.HeldFor.TotalSeconds, h.LeaseLeft.TotalSeconds, h.Owner)),
        ],
        [.. status.Waiters.Select(w => new Waiter(w.Client, w.Mode, w.Permits, w.Position, w.WaitingFor.TotalSeconds, w.Owner))],
        status.ETag);

    /// <summary>Tokens are strings, because most JSON parsers round numbers with more than 53 bits.</summary>
    public static string Token(long token) => token.ToString(CultureInfo.InvariantCulture);

    /// <summary>A holder of a lock.</summary>
    /// <param name="Client">The client's machine and process ID.</param>
    /// <param name="Mode">The granted mode.</param>
    /// <param name="Permits">How many permits of a semaphore; 1 for a lock.</param>
    /// <param name="FencingToken">The token of the grant: decimal digits, in a string because it may need more than 53 bits.</param>
    /// <param name="HeldSeconds">How long it has held the lock.</param>
    /// <param name="LeaseSecondsLeft">The time until the lease expires, unless the client renews it.</param>
    /// <param name="Owner">The name of the owner that took it, or null when there was none.</param>
    internal sealed record Holder(
        string Client, LockMode Mode, int Permits, string FencingToken, double HeldSeconds, double LeaseSecondsLeft, string? Owner);

    /// <summary>A waiter for a lock.</summary>
    /// <param name="Client">The client's machine and process ID.</param>
    /// <param name="Mode">The requested mode.</param>
    /// <param name="Permits">How many permits of a semaphore it wants; 1 for a lock.</param>
    /// <param name="Position">The queue position, from 1. Position 0 is a holder waiting for an upgrade.</param>
    /// <param name="WaitingSeconds">How long it has waited.</param>
    /// <param name="Owner">The name of the owner that waits, or null when there is none.</param>
    internal sealed record Waiter(string Client, LockMode Mode, int Permits, int Position, double WaitingSeconds, string? Owner);
}
