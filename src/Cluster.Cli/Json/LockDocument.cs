using System.Globalization;
using Cluster.Locks;

namespace Cluster.Cli.Json;

/// <summary>A lock or a semaphore. Both lists are empty if it is not in use.</summary>
internal sealed record LockDocument(
    string Name, bool IsSemaphore, IReadOnlyList<LockDocument.Holder> Holders, IReadOnlyList<LockDocument.Waiter> Waiters)
{
    public static LockDocument From(LockStatus status) => new(
        status.Name,
        status.IsSemaphore,
        [
            .. status.Holders.Select(h =>
                new Holder(h.Client, h.Mode, h.Permits, Token(h.FencingToken), h.HeldFor.TotalSeconds, h.LeaseLeft.TotalSeconds, h.Owner)),
        ],
        [.. status.Waiters.Select(w => new Waiter(w.Client, w.Mode, w.Permits, w.Position, w.WaitingFor.TotalSeconds, w.Owner))]);

    /// <summary>Formats a token as a decimal string, because most JSON parsers round numbers of more than 53 bits.</summary>
    public static string Token(long token) => token.ToString(CultureInfo.InvariantCulture);

    /// <param name="FencingToken">Decimal digits, in a string because it may need more than 53 bits.</param>
    internal sealed record Holder(
        string Client, LockMode Mode, int Permits, string FencingToken, double HeldSeconds, double LeaseSecondsLeft, string? Owner);

    /// <param name="Position">From 1; 0 is a holder that waits to be upgraded.</param>
    internal sealed record Waiter(string Client, LockMode Mode, int Permits, int Position, double WaitingSeconds, string? Owner);
}
