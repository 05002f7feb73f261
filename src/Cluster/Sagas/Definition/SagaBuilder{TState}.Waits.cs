using System.Text.Json;
using Cluster.Registers.Typing;

namespace Cluster.Sagas;

// Delays, and waits for signals.
public sealed partial class SagaBuilder<TState>
{
    private const int MaxWaitDays = 36_525;

    /// <summary>Adds a step that waits for a fixed duration.</summary>
    /// <remarks>
    /// The due time is stored when the step begins, so a restart does not reset it. A waiting saga holds no activation. Canceling the saga
    /// ends the wait, and skipping the step lets the saga continue immediately.
    /// </remarks>
    /// <param name="name">A unique step name: 1 to 64 letters, digits, <c>-</c> or <c>_</c>.</param>
    /// <param name="duration">How long to wait, by the silos' clocks. At most 100 years.</param>
    /// <exception cref="ArgumentException">The name is invalid or already used, or the duration is negative or too long.</exception>
    public SagaBuilder<TState> Delay(string name, TimeSpan duration)
    {
        CheckDuration(name, duration);
        return Delay(name, _ => duration);
    }

    /// <summary>Adds a step that waits for a duration computed from the state.</summary>
    /// <param name="name">A unique step name.</param>
    /// <param name="duration">
    /// Computes the duration when the step begins, and must not block. With a negative duration the step does not wait, and with more
    /// than 100 years it has no due time. The step fails if the function throws.
    /// </param>
    /// <exception cref="ArgumentException">The name is invalid or already used.</exception>
    public SagaBuilder<TState> Delay(string name, Func<TState, TimeSpan> duration)
    {
        ArgumentNullException.ThrowIfNull(duration);
        AddWait(_stages++, name, NewWait(SagaStepKind.Delay, (state, now) => DueAfter(now, duration(state))), null);
        return this;
    }

    /// <summary>Adds a step that waits until a time computed from the state. If the time is in the past, the step does not wait.</summary>
    /// <param name="name">A unique step name.</param>
    /// <param name="time">Computes the time when the step begins, and must not block. The step fails if the function throws.</param>
    /// <exception cref="ArgumentException">The name is invalid or already used.</exception>
    public SagaBuilder<TState> DelayUntil(string name, Func<TState, DateTimeOffset> time)
    {
        ArgumentNullException.ThrowIfNull(time);
        AddWait(_stages++, name, NewWait(SagaStepKind.Delay, (state, _) => time(state).ToUniversalTime()), null);
        return this;
    }

    /// <summary>
    /// Adds a step that waits for the signal with the same name (see <see cref="SagaHandle.SignalAsync"/>). A signal that arrives early is
    /// kept. Either the signal or the timeout ends the wait, never both.
    /// </summary>
    /// <typeparam name="TPayload">The type of the signal's payload, which System.Text.Json deserializes.</typeparam>
    /// <param name="name">A unique name for the step and its signal.</param>
    /// <param name="timeout">How long to wait after the step begins: at most 100 years, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="received">
    /// Computes the new state from the signal, or throws <see cref="SagaStepRefusedException"/> to roll the saga back. It may be called
    /// more than once and must have no side effects; put those in the next step.
    /// </param>
    /// <param name="timedOut">
    /// Computes the new state after a timeout, and the saga continues. If null, a timeout rolls the saga back, which is not allowed after
    /// the pivot.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The name is invalid or already used, the timeout is out of range, or a step after the pivot has a timeout but no
    /// <paramref name="timedOut"/>.
    /// </exception>
    public SagaBuilder<TState> WaitForSignal<TPayload>(
        string name, TimeSpan timeout, Func<TState, TPayload, TState> received, Func<TState, TState>? timedOut = null)
    {
        AddSignal(_stages++, name, FixedTimeout(name, timeout), received, timedOut);
        return this;
    }

    /// <summary>
    /// Adds a step that waits for the signal with the same name. The timeout is computed from the state when the step begins.
    /// A negative timeout is already over. <see cref="Timeout.InfiniteTimeSpan"/> or more than 100 years means no timeout.
    /// </summary>
    /// <inheritdoc cref="WaitForSignal{TPayload}(string, TimeSpan, Func{TState, TPayload, TState}, Func{TState, TState})"/>
    public SagaBuilder<TState> WaitForSignal<TPayload>(
        string name, Func<TState, TimeSpan> timeout, Func<TState, TPayload, TState> received, Func<TState, TState>? timedOut = null)
    {
        ArgumentNullException.ThrowIfNull(timeout);
        AddSignal(_stages++, name, timeout, received, timedOut);
        return this;
    }

    /// <summary>Adds a step that waits for the signal with the same name. The signal has no payload.</summary>
    /// <inheritdoc cref="WaitForSignal{TPayload}(string, TimeSpan, Func{TState, TPayload, TState}, Func{TState, TState})"/>
    public SagaBuilder<TState> WaitForSignal(string name, TimeSpan timeout, Func<TState, TState>? timedOut = null)
    {
        AddSignal(_stages++, name, FixedTimeout(name, timeout), timedOut);
        return this;
    }

    /// <summary>Validates a timeout. Returns null if it is infinite.</summary>
    internal Func<TState, TimeSpan>? FixedTimeout(string name, TimeSpan timeout)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
            return null;
        CheckDuration(name, timeout);
        return _ => timeout;
    }

    internal void AddSignal<TPayload>(
        int stage, string name, Func<TState, TimeSpan>? timeout, Func<TState, TPayload, TState> received, Func<TState, TState>? timedOut)
    {
        ArgumentNullException.ThrowIfNull(received);
        AddWait(stage, name, SignalWait(name, timeout, timedOut) with
        {
            Receive = signal =>
            {
                var payload = SagaPayload.Read<TPayload>(signal);
                return Body(Updating(state => received(state, payload)));
            },
            PayloadExample = SagaStateForm.Of(typeof(TPayload)).Example ?? "{}",
        }, timedOut);
    }

    internal void AddSignal(int stage, string name, Func<TState, TimeSpan>? timeout, Func<TState, TState>? timedOut) =>
        AddWait(stage, name, SignalWait(name, timeout, timedOut) with
        {
            Receive = static signal =>
                signal.Payload == SagaPayload.None ? Body(Updating(null)) : throw new JsonException("It takes no payload."),
        }, timedOut);

    private static DateTimeOffset DueAfter(DateTimeOffset now, TimeSpan duration) => duration.TotalDays switch
    {
        < 0 => now,
        > MaxWaitDays => DefinedWait.Never,
        _ => now + duration,
    };

    private static DefinedWait NewWait(SagaStepKind kind, Func<TState, DateTimeOffset, DateTimeOffset> dueAt) =>
        new() { Kind = kind, DueAt = (data, serializer, now) => dueAt(TypedValue.Read<TState>(serializer, data), now) };

    private static SagaStepBody<TState> Updating(Func<TState, TState>? change) => (step, _) =>
    {
        try
        {
            if (change is not null)
                step.Update(state => NotNull(change(state)));
            return Task.CompletedTask;
        }
        catch (SagaStepRefusedException refusal)
        {
            // The function has no effects, so no earlier attempt can have had one.
            throw new SagaStepRefusedException(refusal.Message, refusal, isClosed: true);
        }
    };

    private DefinedWait SignalWait(string name, Func<TState, TimeSpan>? timeout, Func<TState, TState>? timedOut)
    {
        if (_pivot is not null && timeout is not null && timedOut is null)
        {
            throw new ArgumentException(
                $"Saga '{_name}': '{name}' comes after the pivot, where a timeout cannot undo the saga. Give it timedOut.",
                nameof(timedOut));
        }

        var wait = NewWait(SagaStepKind.Signal, (state, now) =>
            timeout?.Invoke(state) is { } time && time != Timeout.InfiniteTimeSpan ? DueAfter(now, time) : DefinedWait.Never);
        return wait with { HandlesTimeout = timedOut is not null };
    }

    private void AddWait(int stage, string name, DefinedWait wait, Func<TState, TState>? timedOut) =>
        _steps.Add(Defined(stage, name, name, SagaOperation.Run, Updating(timedOut), null, null) with { Wait = wait });

    private TimeSpan CheckDuration(string name, TimeSpan duration) => duration >= TimeSpan.Zero && duration.TotalDays <= MaxWaitDays
        ? duration
        : throw new ArgumentException($"Saga '{_name}': '{name}' cannot wait for {duration}. A wait must be between zero and 100 years.");
}
