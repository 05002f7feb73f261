namespace Cluster.Sagas;

/// <summary>What a step of a saga does.</summary>
public enum SagaStepKind
{
    /// <summary>It runs the saga's code: a step, a pivot, a branch or a confirmation.</summary>
    Action,

    /// <summary>It waits until a time.</summary>
    Delay,

    /// <summary>It waits for the signal of its name.</summary>
    Signal,
}
