namespace Cluster.Silo.Data.Hosting;

/// <summary>
/// Thrown when a task cannot fetch an output. The task's report names the output, and the attempt does not count as failed.
/// </summary>
internal sealed class OutputLostException : Exception;
