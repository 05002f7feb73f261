namespace Cluster.Sagas;

/// <summary>The result of a saga that has ended.</summary>
/// <typeparam name="TState">The type of the saga's state.</typeparam>
/// <param name="State">The outcome: completed or compensated.</param>
/// <param name="Value">The final state data.</param>
/// <param name="Failure">The reason why the saga rolled back, or null if it completed.</param>
public sealed record SagaResult<TState>(SagaState State, TState Value, string? Failure)
{
    /// <summary>Gets whether the saga completed all of its steps.</summary>
    public bool IsCompleted => State == SagaState.Completed;
}
