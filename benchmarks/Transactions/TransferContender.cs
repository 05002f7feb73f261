namespace Cluster.Benchmarks.Transactions;

/// <summary>One implementation of transfers between accounts.</summary>
/// <param name="Name">The system and its storage.</param>
/// <param name="Open">Creates all accounts before the measurement.</param>
/// <param name="Transfer">Moves 1 between two accounts, retrying until it commits. Returns the number of attempts.</param>
/// <param name="Total">Returns the total balance of the first n accounts. No transfer may be in progress.</param>
internal sealed record TransferContender(string Name, Func<int, Task> Open, Func<int, int, Task<int>> Transfer, Func<int, Task<long>> Total)
{
    /// <summary>How long the servers keep doing deferred work after a transfer has returned.</summary>
    public TimeSpan LateWork { get; init; } = LeastLateWork;

    /// <summary>Cluster stores some changes up to 3 s after a transfer.</summary>
    public static TimeSpan LeastLateWork => TimeSpan.FromSeconds(3.5);
}
