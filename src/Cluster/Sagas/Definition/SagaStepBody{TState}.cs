namespace Cluster.Sagas;

/// <summary>
/// The code of a step, a confirmation or a compensation. It runs at least once, and must be safe to repeat with the same step key.
/// </summary>
/// <param name="step">The context of the attempt. It provides the key and the state, and collects updates and messages.</param>
/// <param name="cancellationToken">
/// Canceled when the attempt times out or is abandoned. Work that the attempt has started may still take effect.
/// </param>
/// <typeparam name="TState">The type of the saga's state.</typeparam>
public delegate Task SagaStepBody<TState>(SagaStep<TState> step, CancellationToken cancellationToken)
    where TState : class;
