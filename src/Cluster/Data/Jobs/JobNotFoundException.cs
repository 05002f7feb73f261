namespace Cluster.Data;

/// <summary>Thrown when no job has the given ID, or the job has been removed from the cluster's history.</summary>
[GenerateSerializer, Alias("Cluster.Data.JobNotFoundException")]
public sealed class JobNotFoundException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public JobNotFoundException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
