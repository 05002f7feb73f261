namespace Cluster.Registers;

/// <summary>Thrown when a register's value was written as a type that cannot be read as the requested type.</summary>
[GenerateSerializer, Alias("Cluster.Registers.RegisterTypeException")]
public sealed class RegisterTypeException : ClusterException
{
    /// <summary>Initializes the exception with a message and an inner exception.</summary>
    public RegisterTypeException(string message, Exception innerException) : base(message, innerException)
    {
    }
}
