namespace Cluster.Silo.Registers.Protocol;

/// <summary>A value of a register and its version. No two different values ever have the same version.</summary>
/// <param name="Version">The value's position in the register's order.</param>
/// <param name="Author">The attempt that wrote it. A proposer uses this to recognize its own change.</param>
/// <param name="Value">The bytes, never changed; null when the register is absent.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.Versioned")]
internal sealed record Versioned([property: Id(0)] Carstamp Version, [property: Id(1)] OperationId Author, [property: Id(2)] byte[]? Value)
{
    /// <summary>The value of a register before its first write.</summary>
    public static Versioned Nothing { get; } = new(Carstamp.Zero, default, null);

    /// <summary>Whether this is the placeholder for a register that the replica does not hold.</summary>
    public bool IsBlank => Value is null && Version is { Writer: 0, Step: 0 };

    public override string ToString() => $"{Version} by {Author}";
}
