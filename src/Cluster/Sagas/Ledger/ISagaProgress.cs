namespace Cluster.Sagas;

/// <summary>Reads the stored records of sagas for the barriers in registers. Both answers are final once they are positive.</summary>
internal interface ISagaProgress
{
    /// <summary>Returns the step keys whose sagas have ended.</summary>
    Task<IReadOnlyList<string>> FindEndedAsync(IReadOnlyCollection<string> keys);

    /// <summary>Returns the step keys whose sagas have ended, or have begun to compensate the step.</summary>
    Task<IReadOnlyList<string>> FindClosedAsync(IReadOnlyCollection<string> keys);
}
