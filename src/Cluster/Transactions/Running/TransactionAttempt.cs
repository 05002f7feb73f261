using Cluster.Transactions.Calling;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Watching;

namespace Cluster.Transactions.Running;

/// <summary>Hosts the coordinator of one attempt and executes its effects. Thread-safe.</summary>
internal sealed class TransactionAttempt
{
    private readonly TransactionRunner _runner;
    private readonly TransactionCoordinator _coordinator;
    private readonly Lock _gate = new();
    // Written once, before anything is sent.
    private readonly Dictionary<string, string> _silos = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource<OutcomeEffect> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TimeSpan _deadline;
    private readonly AttemptRecord _record;
    private bool _isPromisedOutside;
    private bool _isFailed;

    public TransactionAttempt(TransactionRunner runner, TransactionContext context, TimeSpan now, TimeSpan timeout)
    {
        (_runner, _deadline) = (runner, now + timeout);
        _record = new AttemptRecord(runner.Watch, context.Id);
        _coordinator = new TransactionCoordinator(context.Id, DecisionRule.ByVotes, new CoordinatorSettings { Deadline = timeout }, now);
        NonGrain = new NonGrainParticipants(
            context.Id.Name, runner.Registers, context.Id.ToPromise(), runner.Identity, runner.Time, runner.Logger);
        Scope = new TransactionScope(context, isRoot: true, late => runner.Abandon(context.Id, late))
        {
            Attempt = this,
            NonGrain = NonGrain,
            Clock = runner.WatchesCalls ? () => runner.Now : null,
        };
    }

    public TransactionId Id => _coordinator.Id;

    /// <summary>The non-grain participants.</summary>
    public NonGrainParticipants NonGrain { get; }

    /// <summary>The scope in which the transaction's code runs.</summary>
    public TransactionScope Scope { get; }

    /// <summary>Whether the code is still running and the attempt may still commit.</summary>
    public bool IsRunning => Scope.IsOpen && !_outcome.Task.IsCompleted;

    /// <summary>Completes when the outcome is known, or when the coordinator reports it as unknown.</summary>
    public Task<OutcomeEffect> Outcome => _outcome.Task;

    /// <summary>Records that the transaction's code has returned or thrown.</summary>
    public void EndCode()
    {
        Scope.IsCodeRunning = false;
        foreach (var observer in NonGrain.Observers)
            observer.CodeEnded();
    }

    /// <summary>Commits after the code has ended. If the code threw, only validates its reads.</summary>
    /// <returns>The outcome, and the exception from the code or from a participant.</returns>
    public async Task<(OutcomeEffect Outcome, Exception? Failure)> FinishAsync(Exception? failure, CancellationToken cancellationToken)
    {
        // If a call threw after writing, treat the code as failed even though it caught the exception. Nothing is committed, and the
        // failure is meaningful only if the reads are still valid.
        var (isCommitted, committing) = (false, _runner.Admission.BeginMeasuring());
        try
        {
            failure = Commit(await PrepareNonGrainAsync(failure ?? Scope.Refusal).ConfigureAwait(true));
            var outcome = await Outcome.WaitAsync(failure is null ? cancellationToken : default).ConfigureAwait(true);
            isCommitted = failure is null && outcome.Outcome == TransactionOutcome.Committed;
            if (failure is null && outcome.Cause == AbortCause.Requested)
                cancellationToken.ThrowIfCancellationRequested();
            return (outcome, failure);
        }
        finally
        {
            _runner.Admission.EndMeasuring(committing);
            await NotifyEndAsync(isCommitted).ConfigureAwait(true);
        }
    }

    public async ValueTask NotifyEndAsync(bool isCommitted)
    {
        foreach (var observer in NonGrain.Observers)
            await observer.AttemptEndedAsync(isCommitted).ConfigureAwait(true);
    }

    /// <summary>Starts to commit the scope's work. After a failure, only validates the reads.</summary>
    /// <param name="failure">The exception that prevents the commit, or null.</param>
    /// <returns>
    /// The exception to report: the given one, or one detected here. Unawaited calls may still be pending, and one may have failed after
    /// the non-grain participants were asked to prepare.
    /// </returns>
    private Exception? Commit(Exception? failure)
    {
        var enlistments = Scope.Close();
        failure ??= Scope.Refusal;
        _isFailed = failure is not null;
        Do(coordinator =>
        {
            Count(enlistments, coordinator);
            _record.Asked(failure is null ? null
                : failure is TransactionAbortedException { Cause: TransactionAbortCause.CallFailed } ? AbortCause.CallFailed
                : AbortCause.Requested);
            if (enlistments.AbortCause is { } marked)
                coordinator.Abort(marked);
            else if (enlistments.IsUnfinished)
                coordinator.Abort();
            else if (failure is not null)
                coordinator.CommitReads();
            else if (_isPromisedOutside)
                coordinator.CommitWithOthers();
            else
                coordinator.Commit();
        });
        return failure is null && enlistments is { IsUnfinished: true, AbortCause: null }
            ? new InvalidOperationException(
                $"Transaction {Id.Name} was aborted: its code, or a grain that it called, returned while its own calls were in progress. "
                + $"Await every call that is made in a transaction.")
            : failure;
    }

    /// <summary>
    /// Prepares the non-grain participants or, if the code threw, validates their reads. Aborts the attempt if any participant fails.
    /// </summary>
    /// <returns>The exception to report, from the code or from a participant that voted no.</returns>
    private async Task<Exception?> PrepareNonGrainAsync(Exception? failure)
    {
        if (NonGrain.IsEmpty)
            return failure;
        _isFailed = failure is not null;
        using var over = new CancellationTokenSource();
        var preparing = AskNonGrainAsync(failure, over.Token);
        if (await Task.WhenAny(preparing, _outcome.Task).ConfigureAwait(true) != preparing)
            await over.CancelAsync().ConfigureAwait(true);
        return await preparing.ConfigureAwait(true);
    }

    public void Abort(AbortCause cause)
    {
        var enlistments = Scope.Close();
        Do(coordinator =>
        {
            Count(enlistments, coordinator);
            coordinator.Abort(enlistments.AbortCause ?? cause);
        });
    }

    public void Receive(ParticipantReply reply) => Do(coordinator => coordinator.Receive(reply));

    public void Tick(TimeSpan now)
    {
        if (now >= _deadline && !_outcome.Task.IsCompleted && Scope.IsOpen)
            Abort(AbortCause.Deadline);
        Do(coordinator => coordinator.Tick(now));
    }

    private void Count(Enlistments enlistments, TransactionCoordinator coordinator)
    {
        foreach (var joined in enlistments.Joined)
        {
            _silos[joined.Participant] = joined.Silo;
            coordinator.Join(joined.Participant, joined.Session, joined.Operations, joined.Writes);
        }

        foreach (var observed in enlistments.Observed)
        {
            _silos[observed.Participant] = observed.Silo;
            coordinator.Observe(observed.Participant, observed.Item, observed.Version);
        }
    }

    private void Do(Action<TransactionCoordinator> step)
    {
        IReadOnlyList<CoordinatorEffect> effects;
        bool isOver;
        lock (_gate)
        {
            step(_coordinator);
            effects = _coordinator.TakeEffects();
            isOver = _coordinator.IsOver;
        }

        foreach (var effect in effects)
        {
            switch (effect)
            {
                case SendEffect send:
                    _runner.Messenger.Send(
                        _silos.GetValueOrDefault(send.Participant),
                        ParticipantCall.Of(send.Participant, send.Request, asker: null, _silos.GetValueOrDefault));
                    break;
                case SetDecisionEffect set:
                    _ = DecideAsync(set);
                    break;
                case OutcomeEffect outcome:
                    _record.Ended(outcome, [.. _silos.Keys, .. NonGrain.Names]);
                    _outcome.TrySetResult(outcome);
                    if (!NonGrain.IsEmpty)
                        _ = Task.Run(() => EndNonGrainAsync(outcome.Outcome)); // user code, which may block
                    break;
            }
        }

        if (!isOver)
            return;
        _runner.Remove(this);
        _over.TrySetResult();
    }

    private async Task<Exception?> AskNonGrainAsync(Exception? failure, CancellationToken over)
    {
        try
        {
            if (failure is not null)
            {
                if (!await NonGrain.ConfirmAsync(failure, over).ConfigureAwait(true))
                    Abort(AbortCause.Overtaken);
                return failure;
            }

            var prepared = await NonGrain.PrepareAsync(over).ConfigureAwait(true);
            _isPromisedOutside = prepared.Vote == TransactionVote.Yes;
            if (prepared.Cause is { } cause)
                Abort(cause);
            return prepared.Failure;
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            return failure;
        }
    }

    /// <summary>Delivers the decision to the non-grain participants, and deletes it once no participant needs it.</summary>
    private async Task EndNonGrainAsync(TransactionOutcome outcome)
    {
        var isCommitted = outcome == TransactionOutcome.Committed && !_isFailed;
        if (outcome == TransactionOutcome.Unknown)
        {
            if (await ResolveOutcomeAsync().ConfigureAwait(true) is not { } decided)
                return;
            isCommitted = decided == Decision.Committed;
        }

        await NonGrain.EndAsync(isCommitted).ConfigureAwait(true);
        await _over.Task.ConfigureAwait(true);

        // If the coordinator timed out, the grains still need to read the decision.
        if (outcome != TransactionOutcome.Unknown && _isPromisedOutside)
            await _runner.Decisions.ForgetAsync(Id.Name).ConfigureAwait(true);
    }

    /// <summary>
    /// Resolves an unknown outcome as a participant in doubt does, by proposing an abort. Returns null after 60 failed tries.
    /// </summary>
    private async Task<Decision?> ResolveOutcomeAsync()
    {
        for (var tries = 0; tries < 60; tries++)
        {
            if (await _runner.Decisions.SetAsync(Id.Name, Decision.Aborted).ConfigureAwait(true) is { } held)
                return held;
            await Task.Delay(TimeSpan.FromSeconds(1), _runner.Time).ConfigureAwait(true);
        }

        return null;
    }

    private async Task DecideAsync(SetDecisionEffect set)
    {
        var held = await _runner.Decisions.SetAsync(set.Transaction.Name, set.Decision).ConfigureAwait(true);
        Do(coordinator => coordinator.Decided(held));
    }
}
