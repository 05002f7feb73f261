namespace Cluster.Registers;

/// <summary>Thrown when a <see cref="RegisterLease"/> is used after it was lost. The message names the register and the cause.</summary>
[GenerateSerializer, Alias("Cluster.Registers.RegisterLeaseLostException")]
public sealed class RegisterLeaseLostException : ClusterException
{
    /// <summary>Initializes the exception with a message.</summary>
    public RegisterLeaseLostException(string message) : base(message)
    {
    }
}
