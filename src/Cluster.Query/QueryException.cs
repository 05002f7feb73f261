namespace Cluster.Query;

/// <summary>A query cannot be answered; the message is for the person who wrote it.</summary>
internal sealed class QueryException(string message, Exception? cause = null) : Exception(message, cause);
