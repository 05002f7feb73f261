namespace Cluster.Learning;

/// <summary>The progress of a training run.</summary>
/// <param name="Step">The current step, such as "logistic regression".</param>
/// <param name="Round">The number of the current pass over the table, starting at 1.</param>
/// <param name="Distance">
/// How far the model was from the optimum before this round: the last change in the coefficients, the support vectors' violation of the
/// optimality conditions, or a network's loss. Null if the rounds do not converge toward an optimum.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TrainingProgress")]
public sealed record TrainingProgress(
    [property: Id(0)] string Step, [property: Id(1)] int Round, [property: Id(2)] double? Distance = null);
