namespace Cluster.Data;

/// <summary>Thrown when a job finishes without a result. The job wrote nothing to its output path.</summary>
[GenerateSerializer, Alias("Cluster.Data.JobFailedException")]
public sealed class JobFailedException : ClusterException
{
    /// <summary>Creates the exception with the job's error message.</summary>
    public JobFailedException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
