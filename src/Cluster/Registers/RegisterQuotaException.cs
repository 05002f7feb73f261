namespace Cluster.Registers;

/// <summary>
/// Thrown when a write would make a register larger and a silo has reached its register quota (<c>Cluster:Registers:QuotaBytes</c>). The
/// write had no effect. Reads, deletes and writes that need no additional memory still work.
/// </summary>
[GenerateSerializer, Alias("Cluster.Registers.RegisterQuotaException")]
public sealed class RegisterQuotaException : ClusterException
{
    /// <summary>Initializes the exception with a message.</summary>
    public RegisterQuotaException(string message) : base(message)
    {
    }
}
