namespace Cluster.Query;

/// <summary>Thrown when a query fails. The message is shown to the user.</summary>
internal sealed class QueryException(string message, Exception? cause = null) : Exception(message, cause);
