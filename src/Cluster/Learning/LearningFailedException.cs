namespace Cluster.Learning;

/// <summary>Thrown when a table cannot be read, or a model cannot be trained or used. The message gives the cause and a fix.</summary>
[GenerateSerializer, Alias("Cluster.Learning.LearningFailedException")]
public sealed class LearningFailedException : ClusterException
{
    /// <summary>Creates the exception with the training run's error message.</summary>
    public LearningFailedException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
