namespace Cluster.Tests.Client;

/// <summary>A grain that leaves calls unanswered, like a crashed silo.</summary>
public interface IFlaky : IGrainWithStringKey
{
    /// <summary>Counts the call and returns the count. Hangs if the count is below <paramref name="answerFrom"/>.</summary>
    [Idempotent]
    Task<int> ReadAsync(int answerFrom);

    /// <summary>Like <see cref="ReadAsync"/>, but not idempotent.</summary>
    Task<int> AddAsync(int answerFrom);

    /// <summary>Like <see cref="AddAsync"/>, with a response timeout well below the client's.</summary>
    [ResponseTimeout("00:00:00.5")]
    Task<int> AddInHalfASecondAsync(int answerFrom);

    /// <summary>Answers all calls once this many of them are waiting.</summary>
    [Idempotent]
    Task<int> MeetAsync(int calls);

    [Idempotent]
    Task FailAsync();

    [Idempotent]
    Task WaitAsync(CancellationToken cancellationToken);

    Task<int> CountAsync();
}
