namespace Cluster.Sagas;

/// <summary>Defines steps and branches that run in parallel.</summary>
/// <typeparam name="TState">The type of the saga's state.</typeparam>
public sealed class SagaStage<TState>
    where TState : class
{
    private readonly SagaBuilder<TState> _saga;
    private readonly int _stage;

    internal SagaStage(SagaBuilder<TState> saga, int stage) => (_saga, _stage) = (saga, stage);

    /// <inheritdoc cref="SagaBuilder{TState}.Step"/>
    public SagaStage<TState> Step(
        string name, SagaStepBody<TState> run, SagaStepBody<TState>? compensate = null, Action<SagaStepOptions>? configure = null)
    {
        _saga.AddStep(_stage, name, run, compensate, configure);
        return this;
    }

    /// <inheritdoc cref="SagaBuilder{TState}.Branch"/>
    public SagaStage<TState> Branch(
        string name, SagaStepBody<TState> attempt, SagaStepBody<TState> confirm, SagaStepBody<TState> cancel,
        Action<SagaStepOptions>? configure = null)
    {
        _saga.AddBranch(_stage, name, attempt, confirm, cancel, configure);
        return this;
    }

    /// <summary>
    /// Adds a step that waits for a signal in parallel with the stage's other steps. The parameters are those of the builder's
    /// <c>WaitForSignal</c>.
    /// </summary>
    public SagaStage<TState> WaitForSignal<TPayload>(
        string name, TimeSpan timeout, Func<TState, TPayload, TState> received, Func<TState, TState>? timedOut = null)
    {
        _saga.AddSignal(_stage, name, _saga.FixedTimeout(name, timeout), received, timedOut);
        return this;
    }

    /// <summary>
    /// Adds a step that waits for a signal in parallel with the stage's other steps. The timeout is computed from the state.
    /// </summary>
    public SagaStage<TState> WaitForSignal<TPayload>(
        string name, Func<TState, TimeSpan> timeout, Func<TState, TPayload, TState> received, Func<TState, TState>? timedOut = null)
    {
        ArgumentNullException.ThrowIfNull(timeout);
        _saga.AddSignal(_stage, name, timeout, received, timedOut);
        return this;
    }

    /// <summary>Adds a step that waits for a signal without a payload, in parallel with the stage's other steps.</summary>
    public SagaStage<TState> WaitForSignal(string name, TimeSpan timeout, Func<TState, TState>? timedOut = null)
    {
        _saga.AddSignal(_stage, name, _saga.FixedTimeout(name, timeout), timedOut);
        return this;
    }

    /// <inheritdoc cref="SagaBuilder{TState}.Child"/>
    public SagaStage<TState> Child<TChild>(
        string name, string kind, Func<TState, TChild> start, Func<TState, TChild, TState>? completed = null,
        SagaStepBody<TState>? compensate = null, Action<SagaStepOptions>? configure = null)
        where TChild : class
    {
        _saga.AddChild(_stage, name, kind, start, completed, compensate, configure);
        return this;
    }
}
