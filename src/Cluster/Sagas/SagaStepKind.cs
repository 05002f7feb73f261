namespace Cluster.Sagas;

/// <summary>Specifies what a saga step does.</summary>
public enum SagaStepKind
{
    /// <summary>The step runs the saga's code: an ordinary step, a pivot, a branch or a confirmation.</summary>
    Action,

    /// <summary>The step waits until a due time.</summary>
    Delay,

    /// <summary>The step waits for the signal with the same name.</summary>
    Signal,

    /// <summary>The step starts a child saga and waits for it to end.</summary>
    Child,
}
