namespace Cluster.Silo.Data.Hosting;

/// <summary>Thrown when a job's mapper or reducer cannot be loaded or configured. Not retryable.</summary>
/// <param name="option">The job option that caused the error.</param>
/// <param name="message">The message for the user.</param>
/// <param name="innerException">The cause.</param>
internal sealed class JobCodeException(string option, string message, Exception? innerException = null) : Exception(message, innerException)
{
    public string Option { get; } = option;
}
