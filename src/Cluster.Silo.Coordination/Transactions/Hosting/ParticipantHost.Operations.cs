using System.Reflection;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;
using Orleans.Concurrency;

namespace Cluster.Silo.Transactions.Hosting;

/// <remarks>The grain's operations on its own states. These are local calls, so they are never lost or duplicated.</remarks>
internal sealed partial class ParticipantHost
{
    /// <summary>How often a call that waits for a lock checks whether the activation still accepts calls.</summary>
    private static readonly TimeSpan DeactivationCheckInterval = TimeSpan.FromMilliseconds(400);

    /// <summary>
    /// Null when empty. A busy participant can have thousands of ended sessions, too many for an <see cref="ArrayMap{TKey, TValue}"/>.
    /// </summary>
    private Dictionary<TransactionId, LocalSession>? _sessions;
    private bool _isChecked;

    public async Task<byte[]?> PeekAsync(string item)
    {
        await LoadAsync();
        lock (_gate)
            return _participant!.Record.Items.TryGetValue(item, out var value) ? value.Value : null;
    }

    public async ValueTask<byte[]?> LockAsync(string item)
    {
        // Parallel calls of one transaction that waited all get one value, so they read again.
        var reading = OperateAsync(item, Access.ReadForUpdate, null);
        var waits = !reading.IsCompleted;
        var read = await reading;
        return waits ? await OperateAsync(item, Access.ReadForUpdate, null) : read;
    }

    public async ValueTask<byte[]?> OperateAsync(string item, Access access, byte[]? value)
    {
        CheckGrain(item);
        var scope = TransactionScope.Current ?? throw new InvalidOperationException(
            $"The state '{item}' of {name} is used outside of a transaction: "
            + $"call the grain within cluster.Transactions.RunAsync, from a process that was set up with AddCluster.");
        scope.ThrowIfClosed();
        if (access is Access.Write or Access.ReadForUpdate && scope.Context.IsReadOnly)
        {
            throw access == Access.Write
                ? new InvalidOperationException(
                    $"The state '{item}' of {name} is written in a transaction that only reads: use RunAsync rather than ReadAsync.")
                : new InvalidOperationException(
                    $"The state '{item}' of {name} is read for an update in a transaction that only reads: "
                    + $"use RunAsync rather than ReadAsync.");
        }

        if (Volatile.Read(ref _participant) is null)
            await LoadAsync(scope);
        if (scope.Context.IsSnapshot)
            return ReadSnapshot(scope, item);
        var reply = await BeginOperation(scope.Context, item, access, value);
        switch (reply)
        {
            case OperationReply done:
                scope.Joined(new JoinedParticipant(name, services.Silo, done.Session!.Value, 1, access == Access.Write));
                return done.Value;
            case SessionEndedReply ended:
                scope.MarkForAbort(ended.Cause);
                throw new TransactionAbortedException(
                    $"Transaction {scope.Context.Id.Name} can't continue: at {name} it {ClusterTransactions.Describe(ended.Cause)}.",
                    ClusterTransactions.Public(ended.Cause));
            default:
                throw new InvalidOperationException($"An operation was answered with {reply.GetType().Name}.");
        }
    }

    private async Task LoadAsync(TransactionScope scope)
    {
        try
        {
            await LoadAsync();
        }
        catch (ClusterException)
        {
            // A retry may reach a quorum.
            scope.MarkForAbort(AbortCause.SessionLost);
            throw;
        }
    }

    private byte[]? ReadSnapshot(TransactionScope scope, string item)
    {
        ParticipantEffect[] effects;
        lock (_gate)
        {
            var participant = _participant!;
            participant.Receive(this, new SnapshotRequest(scope.Context.Id, 0, item), Now);
            effects = AfterStep(participant, null);
        }

        Perform(effects);
        var answer = effects.OfType<ReplyEffect>().FirstOrDefault(reply => reply.To == this)?.Reply;
        if (answer is not SnapshotReply read)
        {
            var (cause, why) = answer is SessionEndedReply ended
                ? (ended.Cause, $"has lent '{item}' to declared transactions")
                : (AbortCause.SessionLost, "is being activated elsewhere");
            scope.MarkForAbort(cause);
            throw new TransactionAbortedException(
                $"Transaction {scope.Context.Id.Name} can't continue: {name} {why}.", ClusterTransactions.Public(cause));
        }

        scope.Observed(new ObservedItem(name, services.Silo, item, read.Version));
        return read.Value;
    }

    private ValueTask<ParticipantReply> BeginOperation(TransactionContext context, string item, Access access, byte[]? value)
    {
        ParticipantEffect[] effects;
        ParticipantReply? answer = null;
        Task<ParticipantReply>? later = null;
        lock (_gate)
        {
            var participant = _participant!;
            if (!(_sessions ??= []).TryGetValue(context.Id, out var session))
                _sessions.Add(context.Id, session = new LocalSession(context.Id));
            if (participant.IsStopped || session.Ended is not null)
            {
                return ValueTask.FromResult<ParticipantReply>(
                    new SessionEndedReply(context.Id, name, null, session.Ended ?? AbortCause.SessionLost));
            }
            var number = ++session.Operations;
            participant.Receive(
                session, new OperationRequest(context.Id, null, number, item, access, value) { Origin = context.Origin }, Now);
            effects = AfterStep(participant, null);
            foreach (var effect in effects)
            {
                if (effect is ReplyEffect { To: LocalSession to, Reply: OperationReply reply } && to == session && reply.Number == number)
                    answer = reply;
            }

            if (answer is null)
            {
                later = session.Ended is { } ended
                    ? Task.FromResult<ParticipantReply>(new SessionEndedReply(context.Id, name, null, ended))
                    : session.WaitFor(number);
            }
        }

        Perform(effects);
        return answer is not null ? ValueTask.FromResult(answer) : WaitAsync(context, later!);
    }

    private async ValueTask<ParticipantReply> WaitAsync(TransactionContext context, Task<ParticipantReply> answer)
    {
        for (var left = context.Left; left > TimeSpan.Zero; left -= DeactivationCheckInterval)
        {
            await ((Task)answer).WaitAsync(left < DeactivationCheckInterval ? left : DeactivationCheckInterval, services.Runner.Time)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompleted)
                return await answer;

            // A slow silo fails the check too. A transaction that is not retried relies on the holder's lock timeout instead.
            var checks = left > DeactivationCheckInterval && context.Origin.LockTimeout is null;
            if (checks && !await TakesCallsAsync())
                Do(participant => participant.Retire(Now));
        }

        // The coordinator normally ends the session at its deadline. If it has crashed, the locks would stay until the idle timeout.
        var abandon = new AbandonRequest(context.Id, null);
        Do(participant => participant.Receive(new Address(string.Empty, null), abandon, Now), abandon);
        return new SessionEndedReply(context.Id, name, null, AbortCause.Deadline);
    }

    /// <summary>
    /// Detects deactivation by pinging the grain, because Orleans does not signal that it has begun. A deactivating grain waits for its
    /// running calls and accepts no new ones. That deadlocks if a running call waits for a lock whose holder needs another call.
    /// </summary>
    private async Task<bool> TakesCallsAsync()
    {
        var ping = services.Grains.GetGrain(grain.GrainId).AsReference<ITransactionParticipantExtension>().PingAsync();
        await ping.WaitAsync(DeactivationCheckInterval, services.Runner.Time)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (ping.IsCompletedSuccessfully)
            return true;
        ping.Ignore();
        return false;
    }

    /// <summary>Delivers replies to the grain code that awaits them.</summary>
    private void AnswerLocally(ParticipantEffect[] effects)
    {
        foreach (var effect in effects)
        {
            if (effect is not ReplyEffect { To: LocalSession session, Reply: var reply })
                continue;
            if (reply is OperationReply operation)
                session.Answer(operation);
            else if (reply is SessionEndedReply ended)
                End(session, ended.Cause);
        }
    }

    /// <summary>Cleans up after a coordinator request, which can end a session without replying to its waiting operations.</summary>
    private void EndIfOver(TransactionParticipant participant, ParticipantRequest request)
    {
        var transaction = request.Transaction;
        if (_sessions is null || participant.IsActive(transaction) || !_sessions.TryGetValue(transaction, out var session))
            return;
        if (session.IsWaiting || request is AbortRequest or AbandonRequest)
            End(session, AbortCause.SessionLost);
        else if (session.Ended is null)
            Forget(transaction);
    }

    private void EndAll()
    {
        foreach (var (_, session) in _sessions ?? [])
            End(session, AbortCause.SessionLost);
    }

    /// <summary>Marks a session as ended and retains it, so that a later operation of its transaction cannot start a new one.</summary>
    private void End(LocalSession session, AbortCause cause)
    {
        (session.Ended, session.EndedAt) = (session.Ended ?? cause, Now);
        session.End(name, cause);
    }

    private void ForgetEnded()
    {
        lock (_gate)
        {
            if (_sessions is null)
                return;
            foreach (var (transaction, session) in _sessions)
            {
                if (session.Ended is not null && Now - session.EndedAt > services.Settings.IdleTimeout)
                    Forget(transaction);
            }
        }
    }

    private void Forget(TransactionId transaction)
    {
        _sessions!.Remove(transaction);
        if (_sessions.Count == 0)
            _sessions = null;
    }

    /// <summary>Adds the abort cause to a no vote, if the cause is known.</summary>
    private ParticipantReply Explained(ParticipantReply reply)
    {
        if (reply is not VoteReply { Vote: Vote.No } no)
            return reply;
        lock (_gate)
            return _sessions?.GetValueOrDefault(reply.Transaction)?.Ended is { } cause ? no with { Cause = cause } : reply;
    }

    private void CheckGrain(string item)
    {
        // The states of Orleans' API are not declared. Orleans does not require their grains to be reentrant.
        if (_isChecked || !_items.Contains(item))
            return;
        if (grain.GrainInstance?.GetType() is { } type && type.GetCustomAttribute<ReentrantAttribute>() is null)
        {
            throw new InvalidOperationException(
                $"{type.Name} keeps transactional state and must be marked [Reentrant]: "
                + $"while one call waits for a lock, calls of the transaction that holds it must be able to run.");
        }

        _isChecked = true;
    }
}
