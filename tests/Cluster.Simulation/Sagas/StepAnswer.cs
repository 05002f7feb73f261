namespace Cluster.Simulation.Sagas;

internal enum StepAnswer
{
    Done,

    /// <summary>The request had no effect and never will.</summary>
    Refused,

    /// <summary>The step had no effect, and the step barrier now rejects all of its requests.</summary>
    Closed,

    /// <summary>The request failed, before or after taking effect.</summary>
    Error,
}
