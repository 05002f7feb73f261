namespace Cluster.Silo.Sql.Workers;

/// <summary>The query worker could not be started, or ended during a query.</summary>
internal sealed class WorkerFailedException(string message, Exception? innerException = null) : Exception(message, innerException);
