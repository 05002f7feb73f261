using System.Runtime.CompilerServices;
using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Transactions.Running;

namespace Cluster.Sagas;

/// <summary>A handle to one saga. The saga runs in the cluster, and the handle holds no resources.</summary>
public sealed class SagaHandle
{
    // The long-poll interval. It is well below the delay after which a client hedges a call with a second attempt.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private readonly ClusterSagas _sagas;
    private readonly IGrainFactory _grains;

    internal SagaHandle(ClusterSagas sagas, IGrainFactory grains, string id, bool isNew) =>
        (_sagas, _grains, Id, IsNew) = (sagas, grains, id, isNew);

    /// <summary>Gets the ID of the saga.</summary>
    public string Id { get; }

    /// <summary>
    /// Gets whether the call that returned this handle started the saga. False if the saga already existed, or if the handle came from
    /// <see cref="ClusterSagas.Get"/>.
    /// </summary>
    public bool IsNew { get; }

    private ISagaGrain Grain => _grains.GetGrain<ISagaGrain>(Id);

    internal string? Seen { get; init; }

    /// <summary>
    /// Returns a handle that signals, repairs, ends or purges the saga only in the state that you saw, and otherwise throws
    /// <see cref="StateChangedException"/>.
    /// </summary>
    /// <param name="eTag">The <see cref="SagaStatus.ETag"/> that you saw, or null for any state.</param>
    public SagaHandle IfMatch(string? eTag) => new(_sagas, _grains, Id, IsNew) { Seen = eTag };

    /// <summary>Gets the current status of the saga.</summary>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    public Task<SagaStatus> GetStatusAsync(CancellationToken cancellationToken = default) => GetStatusAsync(null, cancellationToken);

    /// <summary>
    /// Gets the history of the saga's steps and compensations, in the order in which they began. Each entry has the input state, the
    /// changes to the state, and the errors, attempts and times.
    /// </summary>
    /// <remarks>
    /// A saga keeps up to 16 KiB of history in addition to its state. Beyond that, it drops the largest changes first, and with them the
    /// input of the earlier steps.
    /// </remarks>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    public async Task<IReadOnlyList<SagaStepRun>> GetHistoryAsync(CancellationToken cancellationToken = default) =>
        await Grain.GetHistoryAsync(cancellationToken).ConfigureAwait(false) ?? throw Unknown();

    /// <summary>
    /// Returns the saga's current status, then its status after each change, and ends with the final status. Rapid changes may be merged
    /// into one.
    /// </summary>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    public async IAsyncEnumerable<SagaStatus> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        string? revision = null;
        while (true)
        {
            var status = await GetStatusAsync(revision, cancellationToken).ConfigureAwait(false);
            if (status.Revision != revision)
                yield return status;
            if (status.IsFinal)
                yield break;
            revision = status.Revision;
        }
    }

    /// <summary>Waits for the saga to end, and returns its result. Canceling the call ends the wait, not the saga.</summary>
    /// <typeparam name="TState">The type of the saga's state.</typeparam>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    /// <exception cref="SagaTerminatedException">An operator terminated the saga.</exception>
    /// <exception cref="RegisterTypeException">The saga's state cannot be read as <typeparamref name="TState"/>.</exception>
    public async Task<SagaResult<TState>> WaitAsync<TState>(CancellationToken cancellationToken = default)
        where TState : class
    {
        var end = await WaitAsync(cancellationToken).ConfigureAwait(false);
        return new SagaResult<TState>(end.State, TypedValue.Read<TState>(_sagas.Serializer, end.Serialized!), end.Failure);
    }

    /// <summary>Waits for the saga to end, and returns its final status without the typed state.</summary>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    /// <exception cref="SagaTerminatedException">An operator terminated the saga.</exception>
    public async Task<SagaStatus> WaitAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var status = await Grain.GetEndAsync(PollInterval, cancellationToken).ConfigureAwait(false) ?? throw Unknown();

            // Throw instead of returning, because callers assume that a saga that did not complete was compensated.
            if (status.State == SagaState.Terminated)
                throw new SagaTerminatedException($"The saga {Id} has no result. {status.Failure}");
            if (status.IsFinal)
                return status;
        }
    }

    /// <summary>
    /// Sends a signal to the saga. When the call returns, the signal is durable and its wait cannot time out, even if the saga has not
    /// reached that step yet. Repeating the call with an equal payload succeeds and changes nothing, even after the saga has ended.
    /// A saga that is paused because its code is missing or differs stores the signal, and checks the payload when it continues.
    /// </summary>
    /// <param name="name">The name of the step that waits for the signal.</param>
    /// <param name="payload">The payload, which is sent as JSON, or null for none. A saga's signals may total at most 8 KiB.</param>
    /// <param name="by">The sender to record. Defaults to this process's user name.</param>
    /// <param name="cancellationToken">Cancels the wait. The signal may still have been accepted.</param>
    /// <exception cref="ArgumentException">The saga has no such signal, or the payload has the wrong shape or size.</exception>
    /// <exception cref="SagaInterventionException">
    /// The wait timed out, was skipped or already has a signal with a different payload; or the saga has ended or is compensating.
    /// </exception>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    /// <exception cref="OutcomeUnknownException">No reply arrived. Retry the call.</exception>
    public Task SignalAsync(string name, object? payload = null, string? by = null, CancellationToken cancellationToken = default) =>
        SendSignalAsync(name, SagaPayload.Write(payload), SagaPayload.BaseTypesOf(payload), by, cancellationToken);

    /// <summary>Sends a signal to the saga, with a payload given as JSON (camel case, enums by name).</summary>
    /// <inheritdoc cref="SignalAsync"/>
    public Task SignalFromJsonAsync(string name, string payload, string? by = null, CancellationToken cancellationToken = default) =>
        SendSignalAsync(name, payload, null, by, cancellationToken);

    /// <summary>Immediately retries steps that are waiting for their next attempt. The action is recorded with the saga.</summary>
    /// <param name="reason">The reason to record, 1 to 500 characters.</param>
    /// <param name="step">The name of the step. For a retry, null selects all waiting steps.</param>
    /// <param name="by">The operator to record. Defaults to this process's user name.</param>
    /// <param name="cancellationToken">Cancels the wait. The action may still have taken effect.</param>
    /// <exception cref="SagaInterventionException">
    /// The saga's state does not allow the action. For a retry, no step is being attempted.
    /// </exception>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    /// <exception cref="OutcomeUnknownException">No reply arrived. The action may have taken effect.</exception>
    public Task RetryAsync(string reason, string? step = null, string? by = null, CancellationToken cancellationToken = default) =>
        InterveneAsync(SagaAction.Retry, step, reason, by, cancellationToken);

    /// <summary>
    /// Marks a running step or compensation as done, because it was handled outside the saga. The call does not wait for an attempt in
    /// progress, which may still take effect. The action is recorded with the saga.
    /// </summary>
    /// <inheritdoc cref="RetryAsync"/>
    public Task SkipAsync(string step, string reason, string? by = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(step);
        return InterveneAsync(SagaAction.Skip, step, reason, by, cancellationToken);
    }

    /// <summary>
    /// Rolls the saga back by compensating every step that may have happened. This is not possible once the pivot may have happened. The
    /// action is recorded with the saga.
    /// </summary>
    /// <inheritdoc cref="RetryAsync"/>
    public Task CancelAsync(string reason, string? by = null, CancellationToken cancellationToken = default) =>
        InterveneAsync(SagaAction.Cancel, null, reason, by, cancellationToken);

    /// <summary>
    /// Ends the saga immediately, without compensation, even if no silo has its code. Completed steps stay in effect, attempts in progress
    /// may still take effect, and undelivered messages are dropped. Prefer <see cref="CancelAsync"/>.
    /// </summary>
    /// <param name="reason">The reason to record with the saga, 1 to 500 characters.</param>
    /// <param name="by">The operator to record. Defaults to this process's user name.</param>
    /// <param name="cancellationToken">Cancels the wait. The saga may still have been terminated.</param>
    /// <exception cref="SagaInterventionException">The saga has already ended and has no messages left to drop.</exception>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    /// <exception cref="OutcomeUnknownException">No reply arrived. The saga may have been terminated.</exception>
    public Task TerminateAsync(string reason, string? by = null, CancellationToken cancellationToken = default) =>
        Grain.TerminateAsync(Order(SagaAction.Terminate, null, reason, by), cancellationToken);

    /// <summary>Deletes the finished saga with its state and history. Its ID can then start a new saga.</summary>
    /// <exception cref="SagaInterventionException">The saga has not ended, or something still needs it.</exception>
    /// <exception cref="SagaNotFoundException">The saga does not exist or is past its retention period.</exception>
    /// <exception cref="OutcomeUnknownException">No reply arrived. The saga may have been purged.</exception>
    public async Task PurgeAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfInTransaction();
        var status = await GetStatusAsync(cancellationToken).ConfigureAwait(false);
        ETags.Check(Seen, status.ETag, $"saga {Id}");
        if (!status.IsFinal)
            throw new SagaInterventionException($"The saga {Id} has not ended. Cancel or terminate it first.");

        // Another saga may have taken the ID since.
        var same = new SagaFilter { From = status.StartedAt, To = status.StartedAt.AddTicks(1) };
        if (await _sagas.PurgeAsync([Id], Seen is null ? new SagaFilter() : same, cancellationToken).ConfigureAwait(false) == 0)
            throw new SagaInterventionException($"The saga {Id} has undelivered messages, or its parent has not ended. Try again later.");
    }

    private Task SendSignalAsync(string name, string payload, string? baseTypes, string? by, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(payload);
        if (!SagaNames.IsStep(name))
            throw new ArgumentException("The name of a signal must have 1 to 64 letters, digits, '-' or '_'.", nameof(name));
        ThrowIfInTransaction();
        var signal = new SagaSignal(name, SagaPayload.Compact(payload), ActorName(by), default) { BaseTypes = baseTypes };
        return Grain.SignalAsync(signal, Seen, cancellationToken);
    }

    private static string ActorName(string? by)
    {
        var actor = by ?? Environment.UserName;
        return actor.Length <= 100 ? actor : actor[..100];
    }

    private Task InterveneAsync(SagaAction action, string? step, string reason, string? by, CancellationToken cancellationToken) =>
        Grain.InterveneAsync(Order(action, step, reason, by), cancellationToken);

    private SagaOrder Order(SagaAction action, string? step, string reason, string? by)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        if (reason.Length > 500)
            throw new ArgumentException($"A reason may have at most 500 characters; this one has {reason.Length}.", nameof(reason));
        ThrowIfInTransaction();
        return new SagaOrder(action, step, ActorName(by), reason) { IfMatch = Seen };
    }

    private static void ThrowIfInTransaction() => AmbientTransaction.Refuse("A signal or an order to a saga");

    private async Task<SagaStatus> GetStatusAsync(string? known, CancellationToken cancellationToken) =>
        await Grain.GetStatusAsync(known, known is null ? TimeSpan.Zero : PollInterval, cancellationToken).ConfigureAwait(false)
            ?? throw Unknown();

    private SagaNotFoundException Unknown() => new(TransactionScope.Current is { IsOpen: true }
        ? $"The cluster has no saga {Id}. A saga that a transaction starts exists only after the commit."
        : $"The cluster has no saga {Id}. It remembers ended ones for a while only (Cluster:Sagas:KeepFor).");
}
