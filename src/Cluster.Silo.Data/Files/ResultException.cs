namespace Cluster.Silo.Files;

/// <summary>
/// Thrown when the result file cannot be written. The message names it. Retry only if <see cref="StoreInputs.IsTransient"/> returns true.
/// </summary>
internal sealed class ResultException(string message, Exception? innerException = null) : Exception(message, innerException);
