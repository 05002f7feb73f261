namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The steps of a saga in the order of their stages.</summary>
/// <param name="Steps">The steps.</param>
/// <param name="PointOfNoReturn">
/// The first stage in which the saga can only go forward. Greater than the last stage if the saga can always roll back.
/// </param>
internal sealed record SagaPlan(IReadOnlyList<PlannedStep> Steps, int PointOfNoReturn)
{
    /// <summary>The plan of a silo whose code for the saga is missing or differs. See <see cref="SagaDriver.IsPaused"/>.</summary>
    public static SagaPlan Missing { get; } = new([], 0);

    /// <summary>Rewrites a state with the description of its type.</summary>
    public Func<byte[], byte[]> DescribeState { get; init; } = static data => data;

    /// <summary>Whether a step comes after the point of no return, and so must succeed.</summary>
    public bool IsForwardOnly(int step) => Steps[step].Stage >= PointOfNoReturn;

    /// <summary>Whether a step cannot be abandoned once it may have taken effect.</summary>
    public bool MustSucceed(int step) => IsForwardOnly(step) || Steps[step].IsPivot;
}
