using System.Runtime.ExceptionServices;
using Cluster.Client;
using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;
using Cluster.Transactions.Watching;

namespace Cluster.Transactions;

/// <summary>
/// Runs strictly serializable transactions over grains. A transaction takes effect entirely or not at all, for all clients, at one moment
/// between its call and its return, regardless of crashes, pauses and partitions. See docs/reference/guarantees.md for the guarantees and
/// their assumptions. Thread-safe.
/// </summary>
public sealed partial class ClusterTransactions
{
    /// <summary>The maximum size of a transactional state after Orleans serializes it, in bytes: 64 KiB.</summary>
    public const int MaxStateBytes = 64 << 10;

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(1);

    private readonly TransactionRunner _runner;

    internal ClusterTransactions(TransactionRunner runner) => _runner = runner;

    /// <summary>
    /// Runs code as one transaction, which commits when the code returns and aborts when it throws. The transaction includes all uses of
    /// <see cref="ITransactionalState{T}"/> by the grains that the code calls, directly or indirectly.
    /// </summary>
    /// <remarks>
    /// <para>The code may run several times, and only one run counts. After a conflict with another transaction or the loss of a silo, it
    /// is retried until <see cref="TransactionOptions.Timeout"/>. It should therefore have no other side effects, and should expose what it
    /// read only through its result. It must await every call that it makes.</para>
    /// <para>An exception from the code reaches the caller only if everything that the code read was a consistent snapshot. Otherwise the
    /// code is retried.</para>
    /// <para>A call that throws before it writes leaves no trace. A call that throws after it has written cannot be undone on its own. The
    /// code or a grain may catch its exception, but the transaction then cannot commit, and ends with a
    /// <see cref="TransactionAbortedException"/> that names the call.</para>
    /// <para>A call to this method inside a transaction, including from a grain, joins that transaction and commits with it. If the nested
    /// code throws, it counts as a call that throws.</para>
    /// <para>Registers, databases, locks and custom participants take part through the <see cref="ClusterTransaction"/> that is passed to
    /// the code, and only where the transaction was started.</para>
    /// <para>One-way calls, streams, grain fields and any storage other than <see cref="ITransactionalState{T}"/> are not
    /// transactional.</para>
    /// </remarks>
    /// <returns>The value that the code returned in the attempt that committed.</returns>
    /// <exception cref="TransactionAbortedException">
    /// The transaction timed out, or a call threw after it had written and the exception was caught. Nothing took effect.
    /// </exception>
    /// <exception cref="TransactionInDoubtException">The transaction timed out while it was being decided.</exception>
    /// <exception cref="OperationCanceledException">
    /// The call was canceled. If the code had not yet returned, nothing took effect; otherwise the transaction may have committed.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The code, or a grain that it called, returned while its own calls were still running. Nothing took effect.
    /// </exception>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public Task<TResult> RunAsync<TResult>(
        Func<ClusterTransaction, Task<TResult>> code, TransactionOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(code);
        return RunAsync(code, (options ?? TransactionOptions.Default).Checked(), isReadOnly: false, cancellationToken);
    }

    /// <inheritdoc cref="RunAsync{TResult}(Func{ClusterTransaction, Task{TResult}}, TransactionOptions?, CancellationToken)"/>
    public Task RunAsync(
        Func<ClusterTransaction, Task> code, TransactionOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(code);
        return RunAsync(
            async transaction =>
            {
                await code(transaction).ConfigureAwait(true);
                return true;
            },
            options,
            cancellationToken);
    }

    /// <summary>
    /// Runs read-only code as a transaction without locks, so that no writer waits for it. The code sees a snapshot of one moment between
    /// the call and its return. If other commits interfere, the code is retried, and takes shared locks after
    /// <see cref="TransactionOptions.LockAfterAttempts"/> attempts.
    /// </summary>
    /// <exception cref="InvalidOperationException">The code wrote, or returned while its own calls were still running.</exception>
    /// <exception cref="TransactionAbortedException">The transaction timed out.</exception>
    /// <inheritdoc cref="RunAsync{TResult}(Func{ClusterTransaction, Task{TResult}}, TransactionOptions?, CancellationToken)"/>
    public Task<TResult> ReadAsync<TResult>(
        Func<ClusterTransaction, Task<TResult>> code, TransactionOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(code);
        return RunAsync(code, (options ?? TransactionOptions.Default).Checked(), isReadOnly: true, cancellationToken);
    }

    /// <summary>
    /// Gets the decision of a transaction for a custom participant (<see cref="ITransactionParticipant"/>) that is in doubt. If the
    /// transaction is undecided, this call aborts it, so the result is final.
    /// </summary>
    /// <remarks>
    /// Call this method only for work that is still prepared. The decision is deleted once all participants have committed, and the method
    /// would then report an abort.
    /// </remarks>
    /// <param name="transaction">The name of the transaction, as passed to <see cref="ITransactionParticipant.PrepareAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be aborted.</param>
    /// <exception cref="Cluster.Registers.QuorumUnreachableException">
    /// No majority replied in time, so the decision is unknown. Retry the call.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">The decision is unknown. Retry the call.</exception>
    public async Task<TransactionDecision> ResolveAsync(string transaction, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(transaction);
        return await _runner.Decisions.DecideAsync(transaction, Decision.Aborted, cancellationToken).ConfigureAwait(true)
            == Decision.Committed
            ? TransactionDecision.Committed
            : TransactionDecision.Aborted;
    }

    /// <summary>
    /// Lists the transactions that are prepared at a grain, undecided and older than <paramref name="age"/>, oldest first. The call queries
    /// the silos that this process is connected to, which for a client is all of them. While a majority is up, the list is empty except for
    /// a few seconds after a silo crashes.
    /// </summary>
    public async Task<IReadOnlyList<UndecidedTransaction>> UndecidedAsync(TimeSpan age, CancellationToken cancellationToken = default) =>
        await _runner.Messenger.UndecidedAsync(age).WaitAsync(cancellationToken).ConfigureAwait(true);

    private async Task<TResult> RunAsync<TResult>(
        Func<ClusterTransaction, Task<TResult>> code, TransactionOptions options, bool isReadOnly, CancellationToken cancellationToken)
    {
        if (TransactionScope.FindActive() is { } outer)
        {
            return outer.Context.IsReadOnly && !isReadOnly
                ? throw new InvalidOperationException(
                    "A transaction that may write can't be run within one that only reads: use RunAsync for the outer one, too.")
                : await NestedRun.RunAsync(outer, () => code(new ClusterTransaction(outer, cancellationToken))).ConfigureAwait(true);
        }

        var deadline = _runner.Now + options.Timeout;
        if (!await _runner.Admission.EnterAsync(options.Timeout, cancellationToken).ConfigureAwait(true))
            throw NotAdmitted();
        try
        {
            var first = _runner.NextId();
            return await TransactionActivities.ObserveAsync(
                first.Name, isReadOnly, () => RunAttemptsAsync(first, code, options, deadline, isReadOnly, cancellationToken))
                .ConfigureAwait(true);
        }
        finally
        {
            _runner.Admission.Leave();
        }
    }

    /// <exception cref="ArgumentException">The value of the state is too large.</exception>
    internal static byte[] CheckSize(byte[] value, string state) => TypedValue.LengthOf(value) <= MaxStateBytes
        ? value
        : throw new ArgumentException(
            $"A transactional state may have at most {MaxStateBytes:N0} bytes when it is serialized; "
                + $"'{state}' would have {TypedValue.LengthOf(value):N0}.",
            nameof(value));

    internal static TransactionAbortedException NotAdmitted() =>
        new($"Nothing happened: the transaction did not start. {Admission.Explain("transactions")}", TransactionAbortCause.Deadline);

    private async Task<TResult> RunAttemptsAsync<TResult>(
        TransactionId first, Func<ClusterTransaction, Task<TResult>> code, TransactionOptions options, TimeSpan deadline, bool isReadOnly,
        CancellationToken cancellationToken)
    {
        var owner = _runner.CurrentOwner();
        QuorumUnreachableException? noQuorum = null;
        for (var id = first; ; id = id with { Attempt = id.Attempt + 1 })
        {
            cancellationToken.ThrowIfCancellationRequested();
            var left = deadline - _runner.Now;
            var origin = _runner.Origin(id, owner) with { HasGrace = _runner.Grace.AsksForGrace };
            var isSnapshot = isReadOnly && id.Attempt <= options.LockAfterAttempts;
            var context = new TransactionContext(origin, isSnapshot, isReadOnly, left > TimeSpan.Zero ? left : TimeSpan.Zero);
            var ended = await new AttemptRun<TResult>(_runner, context, code).RunAsync(cancellationToken).ConfigureAwait(true);
            switch (ended.Outcome)
            {
                case TransactionOutcome.Committed when ended.Failure is null:
                    return ended.Result!;
                case TransactionOutcome.Committed:
                    ExceptionDispatchInfo.Throw(ended.Failure);
                    break;
                case TransactionOutcome.Unknown when ended.Failure is null:
                    throw new TransactionInDoubtException(
                        $"Transaction {id.Name} was being decided when its timeout of {options.Timeout} expired. "
                            + $"It may have committed, or may still commit or abort; its participants decide it among themselves.",
                        id.Name);
                case TransactionOutcome.Aborted when ended.Cause == AbortCause.Requested:
                    ExceptionDispatchInfo.Throw(ended.Failure!);
                    break;
            }

            if (origin.HasGrace && ended.Cause == AbortCause.Wounded)
                _runner.Grace.OnWoundedDespiteGrace();

            // The deadline usually cuts the last attempt short, so an earlier one has the cause.
            noQuorum = ended.Failure as QuorumUnreachableException ?? noQuorum;
            var pause = (MinDelay + (MinDelay * 4 * Random.Shared.NextDouble())) * Math.Min(8, id.Attempt);
            if (_runner.Now + pause >= deadline)
            {
                var hint = (noQuorum, ended.Cause, id.Attempt) switch
                {
                    ({ } failure, _, _) => $" An attempt found no quorum: {failure.Message} See 'cluster status'.",
                    (_, AbortCause.SessionLost, > 20) => " If one of its grains calls DeactivateOnIdle, call that after the transaction.",
                    _ => "",
                };
                throw new TransactionAbortedException(
                    $"Transaction {id.Name} was aborted: its {options.Timeout} timeout expired after {id.Attempt} attempt(s), the last of "
                        + $"which {Describe(ended.Cause)}. Nothing took effect.{hint}",
                    Public(ended.Cause),
                    ended.Failure ?? noQuorum);
            }

            if (id.Attempt > 1 || ended.Cause is not (AbortCause.Wounded or AbortCause.Overtaken))
                await Task.Delay(pause, _runner.Time, cancellationToken).ConfigureAwait(true);
        }
    }

    internal static TransactionAbortCause Public(AbortCause? cause) => cause switch
    {
        AbortCause.Requested => TransactionAbortCause.Requested,
        AbortCause.Wounded => TransactionAbortCause.Wounded,
        AbortCause.SessionLost => TransactionAbortCause.ParticipantLost,
        AbortCause.Refused => TransactionAbortCause.Refused,
        AbortCause.Overtaken => TransactionAbortCause.Overtaken,
        AbortCause.CallFailed => TransactionAbortCause.CallFailed,
        _ => TransactionAbortCause.Deadline,
    };

    internal static string Describe(AbortCause? cause) => cause switch
    {
        AbortCause.Wounded => "was preempted by an older transaction that needed one of its locks",
        AbortCause.SessionLost => "lost a participant or its response",
        AbortCause.Refused => "was refused by a participant",
        AbortCause.Overtaken => "conflicted with a commit that changed what it had read",
        AbortCause.Requested => "was abandoned",
        AbortCause.CallFailed => "had a call that threw after it had written",
        _ => "timed out",
    };
}
