namespace Cluster.Locks.Protocol;

/// <summary>A countdown latch, keyed by name.</summary>
[Alias("Cluster.Locks.ICountDownLatchGrain")]
internal interface ICountDownLatchGrain : IGrainWithStringKey
{
    /// <summary>Sets the count if it is zero. A retry of the operation that set it returns true again.</summary>
    [Alias("TrySetCount"), Idempotent]
    Task<bool> TrySetCountAsync(Guid operation, int count);

    /// <summary>Decrements the count once per operation ID, and returns the remaining count.</summary>
    [Alias("CountDown"), Idempotent]
    Task<int> CountDownAsync(Guid operation);

    [Alias("GetCount"), Idempotent]
    Task<int> GetCountAsync();

    /// <summary>Long-polls for the latch to open. Round 0 means the current round.</summary>
    [Alias("Wait"), ResponseTimeout("00:00:03")]
    Task<LatchNews> WaitAsync(long round);
}

/// <summary>A latch's status as seen by one waiter.</summary>
/// <param name="IsOpen">Whether the awaited round's count has reached zero.</param>
/// <param name="Round">The awaited round, to pass to the next poll.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Locks.LatchNews")]
internal sealed record LatchNews([property: Id(0)] bool IsOpen, [property: Id(1)] long Round);
