namespace Cluster;

/// <summary>Thrown when data work needs more memory than it may have. A retry would fail too, so the work fails at once.</summary>
[GenerateSerializer, Alias("Cluster.MemoryExceededException")]
internal sealed class MemoryExceededException(string message, Exception? innerException = null) : ClusterException(message, innerException)
{
    /// <summary>Returns the exception of this type or the <see cref="OutOfMemoryException"/> that caused a failure, or null.</summary>
    public static Exception? Find(Exception? failure) =>
        failure is null or MemoryExceededException or OutOfMemoryException ? failure : Find(failure.InnerException);
}
