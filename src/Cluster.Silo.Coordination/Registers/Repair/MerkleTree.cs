using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Registers.Repair;

/// <summary>
/// A digest of many registers that two replicas compare from the root down, to find those that differ by exchanging a few numbers
/// (Merkle 1987; Dynamo, SOSP 2007). Registers fall into leaves by the hash of their names; a change costs one addition per level.
/// </summary>
internal sealed class MerkleTree
{
    /// <summary>Children of a node.</summary>
    public const int Fanout = 16;

    /// <summary>The level of the leaves; the root is level 0.</summary>
    public const int LeafLevel = 3;

    public const int Leaves = Fanout * Fanout * Fanout;

    private ulong[][]? _levels;

    public ulong Root => Node(0, 0);

    /// <param name="name">The <see cref="Fingerprint"/> of a register's name.</param>
    public static int LeafOf(ulong name) => (int)(name % Leaves);

    /// <summary>Records a change to a register's digest. Null means no state.</summary>
    /// <param name="name">The <see cref="Fingerprint"/> of the register's name.</param>
    /// <param name="before">The previous digest.</param>
    /// <param name="after">The new digest.</param>
    public void Change(ulong name, ulong? before, ulong? after)
    {
        // A sum of hashes of (name, digest): the same for the same registers whatever the order of the changes.
        var change = (after is { } added ? Fingerprint.Combine(name, added) : 0) - (before is { } old ? Fingerprint.Combine(name, old) : 0);
        _levels ??= [.. Enumerable.Range(0, LeafLevel + 1).Select(level => new ulong[(int)Math.Pow(Fanout, level)])];
        for (var (level, index) = (LeafLevel, LeafOf(name)); level >= 0; level--, index /= Fanout)
            _levels[level][index] += change;
    }

    public ulong Node(int level, int index) => _levels?[level][index] ?? 0;
}
