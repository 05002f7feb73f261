namespace Cluster.Learning;

/// <summary>
/// The base class of estimators that need no target. Before the last step of a <see cref="Pipeline"/>, such an estimator replaces all
/// features with its own.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.UnsupervisedEstimator")]
public abstract record UnsupervisedEstimator : Estimator
{
    private protected UnsupervisedEstimator()
    {
    }
}
