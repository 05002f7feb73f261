namespace Cluster.Silo.Files;

/// <summary>
/// The result file cannot be written. The message names it. Worth a retry only if <see cref="StoreInputs.IsTransient"/> says so.
/// </summary>
internal sealed class ResultException(string message, Exception? innerException = null) : Exception(message, innerException);
