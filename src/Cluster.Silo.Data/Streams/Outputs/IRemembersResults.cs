namespace Cluster.Silo.Streams.Outputs;

/// <summary>A sink that would be wrong if a stream were created again and wrote its results once more.</summary>
internal interface IRemembersResults
{
    /// <summary>Names the sink if it is not empty, and an earlier stream of this name has written to it. Otherwise returns null.</summary>
    Task<string?> FindEarlierResultsAsync(CancellationToken cancellationToken);
}
