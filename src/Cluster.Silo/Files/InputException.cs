namespace Cluster.Silo.Files;

/// <summary>
/// Thrown when an input is missing, unreadable, or has changed since the job was planned. The message names the path. Retry only if
/// <see cref="StoreInputs.IsTransient"/> returns true.
/// </summary>
internal sealed class InputException(string message, Exception? innerException = null) : Exception(message, innerException);

/// <summary>Thrown when the mapper fails on a file. The message names the file and the mapper's exception.</summary>
internal sealed class MapFailedException(InputFile file, Exception failure)
    : Exception($"{failure.GetType().Name}: {failure.Message} (while it mapped {file.Path})", failure);
