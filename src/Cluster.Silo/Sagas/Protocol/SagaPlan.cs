namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The steps of a saga in the order of their stages.</summary>
/// <param name="Steps">The steps.</param>
/// <param name="PointOfNoReturn">
/// From this stage on a saga can only go forward. Beyond the last stage when it can be undone to the end.
/// </param>
internal sealed record SagaPlan(IReadOnlyList<PlannedStep> Steps, int PointOfNoReturn)
{
    /// <summary>The plan of a silo whose code for the saga is missing or differs. See <see cref="SagaDriver.IsPaused"/>.</summary>
    public static SagaPlan Missing { get; } = new([], 0);

    /// <summary>Rewrites a state with the description of its type.</summary>
    public Func<byte[], byte[]> DescribeState { get; init; } = static data => data;

    /// <summary>Whether a step comes after the point of no return: it must be brought to success.</summary>
    public bool IsForwardOnly(int step) => Steps[step].Stage >= PointOfNoReturn;

    /// <summary>Whether a step, once it may have happened, cannot be given up.</summary>
    public bool MustSucceed(int step) => IsForwardOnly(step) || Steps[step].IsPivot;
}
