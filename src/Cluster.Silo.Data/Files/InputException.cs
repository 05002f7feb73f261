using Cluster.Data.Pipelines;
using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>
/// Thrown when an input is missing, unreadable, or has changed since the job was planned. The message names the path. Retry only if
/// <see cref="StoreInputs.IsTransient"/> returns true.
/// </summary>
internal sealed class InputException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the file is intact, and the user must say what it means.</summary>
    public bool NeedsOption => InnerException is TableException { Option: not null };
}

/// <summary>Thrown when the mapper fails on a file. The message names the place, the exception and its stack.</summary>
internal sealed class MapFailedException(string place, Exception failure)
    : Exception($"{failure.GetType().Name}: {failure.Message} (while it mapped {place}){Failures.DetailsOf(failure)}", failure);
