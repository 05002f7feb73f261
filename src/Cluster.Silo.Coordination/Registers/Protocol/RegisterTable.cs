using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Repair;
using Cell = Cluster.Silo.Registers.Repair.LeafTable<Cluster.Silo.Registers.Protocol.RegisterTable.Slot>.Cell;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>The states of a strong replica's registers. The ones changed last are objects, and the others are packed.</summary>
internal sealed class RegisterTable
{
    /// <summary>The bytes that a packed register uses in addition to its name and value.</summary>
    private const int Overhead = 240;

    private readonly LeafTable<Slot> _table;
    private readonly Cell?[] _recent = new Cell?[64];
    private int _next;

    // The digests of leaves since the last change; 0 if not computed. Each member of a new configuration compares all of them.
    private ulong[]? _digests;

    /// <param name="prefix">The key prefix of its registers in the <see cref="WeakStore"/>.</param>
    public RegisterTable(char prefix)
    {
        Prefix = prefix;
        _table = new LeafTable<Slot>(LeafOf);
        Weak = new WeakStore(this);
    }

    public char Prefix { get; }

    public WeakStore Weak { get; }

    /// <summary>The state of any register that is not in the table.</summary>
    public RegisterState Blank { get; set; } = RegisterState.Initial;

    public int Count => _table.Count;

    /// <summary>About how much memory the registers take.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that sagas and their index take.</summary>
    public long SagaBytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that transactional states take.</summary>
    public long StateBytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that is deleted or has a time to live.</summary>
    public long DeletedOrExpiringBytes { get; private set; }

    /// <summary>In no order.</summary>
    public IEnumerable<string> Names => _table.Cells.Select(cell => cell.Name);

    /// <summary>In no order.</summary>
    public IEnumerable<(string Register, PackedState State)> All => _table.Cells.Select(cell => (cell.Name, cell.Value.State));

    public static long SizeOf(string register, int valueBytes) => Overhead + 2 * register.Length + valueBytes;

    public RegisterState? Find(string register) => _table.Find(register)?.Value.State.Unpack();

    public ValueView Current(string register) => _table.Find(register) is { } cell ? cell.Value.State.Current : new(Blank.Current);

    public int LeafOf(string register) => MerkleTree.LeafOf(Fingerprint.Of(Prefix, register));

    public bool HasLeaf(int leaf) => _table.HasLeaf(leaf);

    public IEnumerable<string> NamesIn(int leaf) => _table.InLeaf(leaf).Select(cell => cell.Name);

    /// <inheritdoc cref="OrderedNames.In"/>
    public IEnumerable<string> NamesIn(NameRange range) => _table.Ordered(name => name).In(range);

    public IEnumerable<(string Register, PackedState State)> InLeaf(int leaf) =>
        _table.InLeaf(leaf).Select(cell => (cell.Name, cell.Value.State));

    /// <summary>Returns the table's string instance for a name, so that the caller's copy can be collected.</summary>
    public string Intern(string register) => _table.Find(register)?.Name ?? register;

    /// <summary>The number of the journal entry that must be durable before a response about the register is sent.</summary>
    public long DurableThrough(string register) => _table.Find(register)?.Value.DurableThrough ?? 0;

    public long ChangedAt(ReadOnlySpan<char> register) => _table.Find(register)?.ChangedAt ?? 0;

    public bool HasDecided(ReadOnlySpan<char> register) => _table.Find(register)?.Value.State.Current.IsBlank == false;

    /// <summary>The decided value or deletion; null when there is none.</summary>
    public (Carstamp Version, byte[]? Value)? Decided(ReadOnlySpan<char> register) =>
        _table.Find(register)?.Value.State.Decided();

    /// <summary>Stores the state of a register that is likely to change again soon.</summary>
    /// <param name="register">The register.</param>
    /// <param name="state">Its state from now on.</param>
    /// <param name="durableThrough">Null when answers need not wait for this change.</param>
    public void Put(string register, RegisterState state, long? durableThrough)
    {
        if (Store(register, new PackedState(state), durableThrough) is { Value.IsRecent: false } cell)
            MakeRecent(cell);
    }

    /// <summary>Stores a state from a snapshot or a transfer.</summary>
    public void Install(string register, PackedState state, long durableThrough) => Store(register, state.Pack(), durableThrough);

    public void Remove(string register)
    {
        if (_table.Find(register) is not { } cell)
            return;
        var before = Tally(cell, -1);
        _table.Remove(cell);
        (cell.Value.State, _digests) = (new PackedState(Blank), null);
        Weak.StrongChanged(register, before, null);
    }

    /// <summary>Equal for leaves with equal registers.</summary>
    public ulong DigestOf(int leaf, ByteWriter scratch)
    {
        if (!HasLeaf(leaf))
            return 0;
        ref var digest = ref (_digests ??= new ulong[MerkleTree.Leaves])[leaf];
        if (digest != 0)
            return digest;
        foreach (var cell in _table.InLeaf(leaf))
            digest += Fingerprint.Combine(Fingerprint.Of(cell.Name), Fingerprint.OfWords(cell.Value.State.Bytes(scratch)));
        return digest;
    }

    private Cell Store(string register, PackedState state, long? durableThrough)
    {
        var cell = _table.Find(register);
        var before = cell is null ? null : Tally(cell, -1);
        cell ??= _table.Add(register);
        (cell.Value.State, _digests) = (state, null);
        cell.Value.DurableThrough = durableThrough ?? cell.Value.DurableThrough;
        if (Tally(cell, 1) is var after && after != before)
        {
            cell.ChangedAt = Weak.Clock?.Invoke() ?? 0;
            Weak.StrongChanged(cell.Name, before, after);
        }

        return cell;
    }

    private void MakeRecent(Cell cell)
    {
        if (_recent[_next] is { } oldest)
            (oldest.Value.State, oldest.Value.IsRecent) = (oldest.Value.State.Pack(), false);
        (_recent[_next], cell.Value.IsRecent) = (cell, true);
        _next = (_next + 1) % _recent.Length;
    }

    /// <summary>Adds a register to the sums, or subtracts it.</summary>
    /// <returns>Its decided version; null when there is none.</returns>
    private Carstamp? Tally(Cell cell, int sign)
    {
        var state = cell.Value.State;
        var current = state.Current;
        var open = state.Open?.Result;
        var bytes = sign * SizeOf(cell.Name, current.Value.Length + (open?.Value?.Length ?? 0));
        Bytes += bytes;
        SagaBytes += cell.Name.StartsWith(ReservedNames.AllOfSagas, StringComparison.Ordinal) ? bytes : 0;
        StateBytes += cell.Name.StartsWith(ReservedNames.Participants, StringComparison.Ordinal) ? bytes : 0;
        DeletedOrExpiringBytes += Garbage.IsDeletedOrExpiring(open is null ? current.Value : open.Value) ? bytes : 0;
        return current.IsBlank ? null : current.Version;
    }

    internal struct Slot
    {
        internal PackedState State;
        internal long DurableThrough;
        internal bool IsRecent;
    }
}
