namespace Cluster.Sagas;

/// <summary>The result of a search for sagas.</summary>
/// <param name="Sagas">
/// The matching sagas, without their state data. Unfinished sagas come first, and each group is ordered newest first.
/// </param>
/// <param name="Total">
/// The total number of matches. It exceeds the length of <paramref name="Sagas"/> if the list was cut off at the limit.
/// </param>
/// <param name="EndedSince">
/// Null if the search covered all sagas that the cluster keeps. Otherwise the index is full and has dropped some sagas that ended before
/// this time. Those can be found only by their full ID.
/// </param>
public sealed record SagaList(IReadOnlyList<SagaStatus> Sagas, int Total, DateTimeOffset? EndedSince);
