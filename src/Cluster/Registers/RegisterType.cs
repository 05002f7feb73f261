namespace Cluster.Registers;

/// <summary>Specifies the type of a register. Each type has its own namespace.</summary>
public enum RegisterType
{
    /// <summary>A single value. See <see cref="Register{T}"/>.</summary>
    Value,

    /// <summary>A counter that can increase and decrease.</summary>
    Counter,

    /// <summary>A counter that can only increase.</summary>
    GrowOnlyCounter,

    /// <summary>A set whose replicas merge concurrent changes.</summary>
    Set,

    /// <summary>A map whose replicas merge concurrent changes.</summary>
    Map,

    /// <summary>A register that keeps the values of all concurrent writes.</summary>
    MultiValue,

    /// <summary>A single value that is kept in memory. See <see cref="RegisterDurability.Replicated"/>.</summary>
    Replicated,
}
