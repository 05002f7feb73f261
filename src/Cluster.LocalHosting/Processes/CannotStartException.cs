namespace Cluster.LocalHosting.Processes;

/// <summary>Thrown when a resource or the application cannot start, and a retry would not help. The message names the remedy.</summary>
internal sealed class CannotStartException(string message, Exception? innerException = null) : Exception(message, innerException);
