using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Registers.Repair;

/// <summary>One replica's registers of one convergent type, with a Merkle tree for comparing them with another replica's.</summary>
/// <param name="empty">The initial state of a register.</param>
internal abstract class ConvergentStore<T>(T empty)
    where T : class, IConvergent<T>
{
    public MerkleTree Tree { get; } = new();

    /// <summary>The states that were merged into this store, in no order.</summary>
    public IEnumerable<KeyValuePair<string, T>> Registers => Table.Cells.Select(cell => KeyValuePair.Create(cell.Name, cell.Value));

    /// <summary>Deltas that were merged and are not in the log yet.</summary>
    public Dictionary<string, T> Unwritten { get; } = new(StringComparer.Ordinal);

    protected LeafTable<T> Table { get; } = new(register => MerkleTree.LeafOf(Fingerprint.Of(register)));

    public T this[string register] => Table.Find(register)?.Value ?? Underlying(register) ?? empty;

    /// <summary>Merges a delta or a full state. Returns false if it added nothing and so need not be logged.</summary>
    public bool Merge(string register, T state)
    {
        var cell = Table.Find(register);
        var before = cell?.Value ?? Underlying(register);
        var current = before ?? empty;
        var merged = current.Merge(state);
        if (ReferenceEquals(merged, current) || (before is null && WasRemoved(state)))
            return false;
        Tree.Change(Fingerprint.Of(register), before?.Digest, merged.Digest);
        Put(cell ?? Table.Add(register), merged);
        return true;
    }

    /// <summary>The registers of a leaf of the tree, with their digests.</summary>
    public IEnumerable<KeyValuePair<string, ulong>> Leaf(int leaf) =>
        NamesIn(leaf).Select(register => KeyValuePair.Create(register, this[register].Digest));

    /// <summary>Returns our states whose digests differ from the other replica's. Its own states are requested separately.</summary>
    public IReadOnlyDictionary<string, T> Missing(IReadOnlyDictionary<string, ulong> theirs, IReadOnlyDictionary<string, ulong> ours) =>
        ours.Where(register => theirs.GetValueOrDefault(register.Key) != register.Value)
            .ToDictionary(register => register.Key, register => this[register.Key], StringComparer.Ordinal);

    /// <summary>The state of a register that is kept elsewhere, and is part of the tree; null when there is none.</summary>
    protected virtual T? Underlying(string register) => null;

    /// <summary>Whether a state of a register that is not here belongs to a register that was removed.</summary>
    protected virtual bool WasRemoved(T state) => false;

    protected virtual IEnumerable<string> NamesIn(int leaf) => Table.InLeaf(leaf).Select(cell => cell.Name);

    protected virtual void Put(LeafTable<T>.Cell cell, T state) => cell.Value = state;
}
