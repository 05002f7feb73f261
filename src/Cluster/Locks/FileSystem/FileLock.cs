using Cluster.Locks.Local;

namespace Cluster.Locks.FileSystem;

/// <summary>A lock in a folder. Waiters poll with jitter, so that they do not all poll at the same time.</summary>
internal sealed class FileLock(FileSystemLocks locks, string name, LocalTurns turns) : FencedLock(name, turns, locks.Time)
{
    protected override async ValueTask<FencedLockHandle?> TakeAsync(LocalTurn turn, Deadline deadline, CancellationToken cancellationToken)
    {
        var claim = new FileLockClaim(
            new PhysicalLockFolder(locks.Folder, Name),
            () => new FileLockOwner(ProcessIdentity.Own, Time.GetUtcNow(), locks.Options.Lease),
            locks.Options.Lease,
            () => locks.Now,
            owner => owner.Process.IsSurelyDead);
        while (true)
        {
            // Not cancelable: an abandoned attempt could acquire the lock and never release it.
            if (await Task.Run(claim.Try, CancellationToken.None).ConfigureAwait(false) is { } grant)
                return new FileLockHandle(locks, Name, grant, turn);
            if (deadline.HasPassed)
                return null;
            await Task.Delay(deadline.AtMost(locks.Options.LookEvery * (0.5 + Random.Shared.NextDouble())), Time, cancellationToken)
                .ConfigureAwait(false);
        }
    }
}
