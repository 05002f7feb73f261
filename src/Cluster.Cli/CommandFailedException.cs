namespace Cluster.Cli;

/// <summary>Fails a command with an exit code and a message that names the problem and the remedy.</summary>
internal sealed class CommandFailedException(int exitCode, string message, Exception? innerException = null)
    : Exception(message, innerException)
{
    public int ExitCode { get; } = exitCode;
}
