namespace Cluster.Tests.Storage.Log;

/// <summary>Thrown when the log's behavior violates the model.</summary>
internal sealed class LogModelException(string message) : Exception(message);
