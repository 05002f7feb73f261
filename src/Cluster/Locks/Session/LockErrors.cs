using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

internal static class LockErrors
{
    public static ClusterException Refused(LockTerms terms, LockReason reason, string? detail) => reason switch
    {
        LockReason.LimitDiffers => new LockRefusedException(
            $"A permit of a semaphore with a limit of {terms.Limit} was requested, but {detail}. "
            + $"All users of a semaphore must agree on its limit."),
        LockReason.Deadlock => new DeadlockException(
            $"{Subject(terms)} was not granted, because that would complete a deadlock: {detail}. "
            + $"Release the locks that you hold, and start over."),
        _ => new LockRefusedException($"The lock {terms.Name} was refused: {reason}. {detail}"),
    };

    /// <summary>A timeout usually means contention, but not if the shard has stopped confirming the session's lease.</summary>
    public static TimeoutException TimedOut(LockTerms terms, TimeSpan timeout, bool hasLease) => new(
        $"{Subject(terms)} was not granted within {timeout}. The request is withdrawn: it will not be granted later."
        + (hasLease ? "" : " The silos did not answer in that time. They may be unreachable or have no quorum: see 'cluster status'."));

    private static string Subject(LockTerms terms) =>
        terms.Mode == LockMode.Permits ? $"The semaphore {terms.Name}" : $"The lock {terms.Name}";
}
