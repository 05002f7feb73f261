namespace Cluster.Registers;

/// <summary>
/// The write would have made a register larger, and a silo's registers have reached their quota (<c>Cluster:Registers:QuotaBytes</c>).
/// The operation had no effect. Reads, deletes and writes that need no more memory still work.
/// </summary>
[GenerateSerializer, Alias("Cluster.Registers.RegisterQuotaException")]
public sealed class RegisterQuotaException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public RegisterQuotaException(string message) : base(message)
    {
    }
}
