using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;

namespace Cluster.Locks.Session;

/// <summary>The owner and transaction, if any, to which the current async flow's lock requests belong.</summary>
internal readonly record struct LockRequester(LockOwner? Owner, TransactionOrigin? Transaction)
{
    public static LockRequester Current
    {
        get
        {
            var owner = LockOwner.Current;
            if (TransactionScope.Current is not { } scope)
                return new LockRequester(owner, null);
            if (scope.IsOpen || (owner is not null && !scope.IsOfCaller(owner)))
                return new LockRequester(owner, scope.Context.Origin);

            // This code has outlived its transaction. It gets a separate owner, because the caller's other waits no longer keep it from
            // releasing its locks.
            return new LockRequester(LockOwner.CreateDetached(owner?.Name), scope.Context.Origin);
        }
    }

    /// <summary>Whether the request is anonymous, and so cannot be related to other locks for deadlock detection.</summary>
    public bool IsAnonymous => Owner is null && Transaction is null;
}
