namespace Cluster.Silo.Files;

/// <summary>
/// An input is missing, unreadable, or not what it was when the job was planned. The message names the path.
/// Worth a retry only if <see cref="StoreInputs.IsTransient"/> says so.
/// </summary>
internal sealed class InputException(string message, Exception? innerException = null) : Exception(message, innerException);

/// <summary>The mapper failed on a file. The message names it, and what the mapper threw.</summary>
internal sealed class MapFailedException(InputFile file, Exception failure)
    : Exception($"{failure.GetType().Name}: {failure.Message} (while it mapped {file.Path})", failure);
