using System.Runtime.CompilerServices;
using Cluster.Registers;
using Cluster.Registers.Typing;

namespace Cluster.Sagas;

/// <summary>A handle on one saga. It holds no resources; the saga lives in the cluster.</summary>
public sealed class SagaHandle
{
    // Well below the time after which a client makes a second attempt beside a call that has no answer.
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(500);
    private readonly ClusterSagas _sagas;
    private readonly IGrainFactory _grains;

    internal SagaHandle(ClusterSagas sagas, IGrainFactory grains, string id, bool isNew) => (_sagas, _grains, Id, IsNew) = (sagas, grains, id, isNew);

    /// <summary>The saga's identity.</summary>
    public string Id { get; }

    /// <summary>Whether the call that gave this handle started the saga; false when it was there, and on a handle from <see cref="ClusterSagas.Get"/>.</summary>
    public bool IsNew { get; }

    private ISagaGrain Grain => _grains.GetGrain<ISagaGrain>(Id);

    /// <summary>The saga as it stands now.</summary>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
    public Task<SagaStatus> GetStatusAsync(CancellationToken cancellationToken = default) => GetStatusAsync(null, cancellationToken);

    /// <summary>How its steps went, in the order in which they began: what each was given, what it made of the state, its errors, attempts and times, and those of compensations.</summary>
    /// <remarks>The saga keeps up to 16 KiB of it, beside its state; of what is more, the longest changes are left out first, and with them what the steps before them were given.</remarks>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
    public async Task<IReadOnlyList<SagaStepRun>> GetHistoryAsync(CancellationToken cancellationToken = default) =>
        await Grain.GetHistoryAsync(cancellationToken).ConfigureAwait(false) ?? throw Unknown();

    /// <summary>The saga's status now and at each change, ending with the final one. Changes that follow each other quickly may be told as one.</summary>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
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

    /// <summary>Waits for the end. Cancelling stops the waiting, not the saga.</summary>
    /// <typeparam name="TState">The type of the saga's state.</typeparam>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
    /// <exception cref="SagaTerminatedException">An operator terminated the saga.</exception>
    /// <exception cref="RegisterTypeException">The saga's state is of a type that cannot be read as <typeparamref name="TState"/>.</exception>
    public async Task<SagaResult<TState>> WaitAsync<TState>(CancellationToken cancellationToken = default)
        where TState : class
    {
        var end = await WaitAsync(cancellationToken).ConfigureAwait(false);
        return new SagaResult<TState>(end.State, TypedValue.Read<TState>(_sagas.Serializer, end.Serialized!), end.Failure);
    }

    /// <summary>Waits for the end, and gives it without the typed state.</summary>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
    /// <exception cref="SagaTerminatedException">An operator terminated the saga.</exception>
    public async Task<SagaStatus> WaitAsync(CancellationToken cancellationToken = default)
    {
        await foreach (var status in WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            // Not a result: callers take a saga that did not complete for one that was undone.
            if (status.State == SagaState.Terminated)
                throw new SagaTerminatedException($"The saga {Id} has no result. {status.Failure}");
            if (status.IsFinal)
                return status;
        }

        throw new InvalidOperationException("A saga's watch ends with a final status.");
    }

    /// <summary>
    /// Sends the saga a signal. When this returns, the signal is durable and its wait cannot time out, even if the saga has not reached
    /// that step yet. Repeating the call with an equal payload succeeds and changes nothing, also after the saga's end.
    /// </summary>
    /// <param name="name">The name of the step that waits for it.</param>
    /// <param name="payload">Its payload, which is sent as JSON; null for none. A saga's signals have at most 8 KiB together.</param>
    /// <param name="by">Who sends it; the user of this process by default.</param>
    /// <param name="cancellationToken">Stops the waiting; the signal may have been accepted.</param>
    /// <exception cref="ArgumentException">The saga has no such signal, or the payload has the wrong shape or size.</exception>
    /// <exception cref="SagaInterventionException">
    /// The wait timed out, was skipped or has a signal with another payload; or the saga has ended or is turning back.
    /// </exception>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
    /// <exception cref="OutcomeUnknownException">No answer came. Repeat the call.</exception>
    public Task SignalAsync(string name, object? payload = null, string? by = null, CancellationToken cancellationToken = default) =>
        SignalFromJsonAsync(name, SagaPayload.Write(payload), by, cancellationToken);

    /// <summary>Sends the saga a signal whose payload is written as JSON (camel case, enumerations by name).</summary>
    /// <inheritdoc cref="SignalAsync"/>
    public Task SignalFromJsonAsync(string name, string payload, string? by = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(payload);
        if (!SagaNames.IsStep(name))
            throw new ArgumentException("The name of a signal has 1 to 64 letters, digits, '-' or '_'.", nameof(name));
        var signal = new SagaSignal(name, SagaPayload.Compact(payload), Who(by), default);
        return OnUpgradedSiloAsync(Grain.SignalAsync(signal, cancellationToken), "take signals");
    }

    /// <summary>Tries now what waits for its next attempt. Noted with the saga.</summary>
    /// <param name="reason">Why; 1 to 500 characters.</param>
    /// <param name="step">The step, or null for all that wait.</param>
    /// <param name="by">Who; the user of this process by default.</param>
    /// <param name="cancellationToken">Stops the waiting; it may have happened.</param>
    /// <exception cref="SagaInterventionException">Nothing is being tried.</exception>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
    /// <exception cref="OutcomeUnknownException">No answer came: it may have happened.</exception>
    public Task RetryAsync(string reason, string? step = null, string? by = null, CancellationToken cancellationToken = default) =>
        InterveneAsync(SagaAction.Retry, step, reason, by, cancellationToken);

    /// <summary>
    /// Takes a step that is running, or a compensation, as carried out, because somebody has seen to it outside. An attempt under way is not waited for and may
    /// still take effect. Noted with the saga.
    /// </summary>
    /// <inheritdoc cref="RetryAsync"/>
    public Task SkipAsync(string step, string reason, string? by = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(step);
        return InterveneAsync(SagaAction.Skip, step, reason, by, cancellationToken);
    }

    /// <summary>Turns the saga back: what may have happened is compensated. Not possible once its pivot may have happened. Noted with the saga.</summary>
    /// <inheritdoc cref="RetryAsync"/>
    public Task CancelAsync(string reason, string? by = null, CancellationToken cancellationToken = default) =>
        InterveneAsync(SagaAction.Cancel, null, reason, by, cancellationToken);

    /// <summary>
    /// Ends the saga at once, without compensation, even if no silo has its code any more. Steps that are done stay done, attempts
    /// under way may still take effect, and messages that no handler has taken are dropped. Prefer <see cref="CancelAsync"/>.
    /// </summary>
    /// <param name="reason">Why; 1 to 500 characters. It is kept with the saga.</param>
    /// <param name="by">Who; the user of this process by default.</param>
    /// <param name="cancellationToken">Stops the waiting; it may have happened.</param>
    /// <exception cref="SagaInterventionException">The saga has ended, and has no messages left to drop.</exception>
    /// <exception cref="SagaNotFoundException">The cluster knows no such saga (any more).</exception>
    /// <exception cref="OutcomeUnknownException">No answer came: it may have happened.</exception>
    public Task TerminateAsync(string reason, string? by = null, CancellationToken cancellationToken = default) =>
        OnUpgradedSiloAsync(Grain.TerminateAsync(Order(SagaAction.Terminate, null, reason, by), cancellationToken), "terminate sagas");

    private static string Who(string? by)
    {
        var who = by ?? Environment.UserName;
        return who.Length <= 100 ? who : who[..100];
    }

    private static async Task OnUpgradedSiloAsync(Task call, string ability)
    {
        try
        {
            await call.ConfigureAwait(false);
        }
        catch (TypeLoadException e)
        {
            // This is how a silo answers a method that it does not have.
            throw new SagaInterventionException($"A silo of an earlier version cannot {ability}. Upgrade all silos, then repeat this.", e);
        }
    }

    private Task InterveneAsync(SagaAction action, string? step, string reason, string? by, CancellationToken cancellationToken) =>
        Grain.InterveneAsync(Order(action, step, reason, by), cancellationToken);

    private static SagaOrder Order(SagaAction action, string? step, string reason, string? by)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        if (reason.Length > 500)
            throw new ArgumentException($"A reason has at most 500 characters; this one has {reason.Length}.", nameof(reason));
        return new SagaOrder(action, step, Who(by), reason);
    }

    private async Task<SagaStatus> GetStatusAsync(string? known, CancellationToken cancellationToken) =>
        await Grain.GetStatusAsync(known, known is null ? TimeSpan.Zero : Pace, cancellationToken).ConfigureAwait(false) ?? throw Unknown();

    private SagaNotFoundException Unknown() => new($"The cluster knows no saga {Id}. It remembers ended ones for a while only (Cluster:Sagas:KeepFor).");
}
