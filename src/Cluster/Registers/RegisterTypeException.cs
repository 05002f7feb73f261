namespace Cluster.Registers;

/// <summary>
/// Thrown when a stored value cannot be read as the requested type, or when an update would erase a member that the type lacks.
/// </summary>
[GenerateSerializer, Alias("Cluster.Registers.RegisterTypeException")]
public sealed class RegisterTypeException : ClusterException
{
    /// <summary>Initializes the exception with a message and an inner exception.</summary>
    public RegisterTypeException(string message, Exception innerException) : base(message, innerException)
    {
    }
}
