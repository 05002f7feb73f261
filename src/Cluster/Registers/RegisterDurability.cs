namespace Cluster.Registers;

/// <summary>
/// Specifies where a register's replicas store it. Durability is part of a register's identity: two registers with the same name and
/// different durability are unrelated.
/// </summary>
public enum RegisterDurability : byte
{
    /// <summary>
    /// A strong write is on the disks of a majority before it is acknowledged, so it survives a simultaneous crash of all silos. This is
    /// the default.
    /// </summary>
    Durable,

    /// <summary>A strong write is in the memory of a majority before it is acknowledged. Weaker writes are also kept in memory.</summary>
    /// <remarks>
    /// The register is linearizable, like a <see cref="Durable"/> one, unless a majority of its replicas crashes before the first to crash
    /// has been replaced. Each replacement takes a moment. After such a crash, and whenever all silos stop, the register is absent. Its
    /// later versions are greater than the earlier ones.
    /// </remarks>
    Replicated,
}
