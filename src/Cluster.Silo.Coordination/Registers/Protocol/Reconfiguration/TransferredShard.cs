using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Layout;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// The merged state of the sources of a <see cref="StateTransfer"/>. Pages are merged on arrival. Pages from a source that never finishes
/// are harmless, since they only enlarge the quorum.
/// </summary>
internal sealed class TransferredShard
{
    private readonly Dictionary<string, PackedState> _registers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LastWriterWins> _weak = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ConvergentState> _collections = new(StringComparer.Ordinal);
    private readonly HashSet<int> _own = [];
    private readonly ByteWriter _scratch = new();

    /// <summary>The sources' floor, see <see cref="RegisterReplica.Floor"/>.</summary>
    public FloorEntry Floor { get; private set; } = FloorEntry.None;

    /// <summary>The registers that were sent.</summary>
    public IReadOnlyDictionary<string, PackedState> Registers => _registers;

    /// <summary>The weaker values that were sent, by their keys.</summary>
    public IReadOnlyDictionary<string, LastWriterWins> Weak => _weak;

    /// <summary>The counters, sets and maps that were sent, by their keys.</summary>
    public IReadOnlyDictionary<string, ConvergentState> Collections => _collections;

    /// <summary>Whether a source skipped this leaf because it equals the joining replica's.</summary>
    public bool IsOwn(int leaf) => _own.Contains(leaf);

    public void Add(FetchResponse page)
    {
        if (page.Floor?.Version.Time > Floor.Time)
            Floor = FloorEntry.Of(page.Floor);
        TransferPages.Read(page.Packed!, this);
    }

    public void AddOwn(int leaf) => _own.Add(leaf);

    public void Add(string register, ReadOnlySpan<byte> state)
    {
        var isKnown = _registers.TryGetValue(register, out var known);
        if (isKnown && known.Bytes(_scratch).SequenceEqual(state))
            return;
        var reader = new ByteReader(state);
        var sent = PackedState.Read(ref reader);

        // A packed state has no proposal, so merging it with nothing would not change it.
        if (!isKnown && sent.IsPacked)
            _registers.Add(register, sent);
        else
            Add(register, sent.Unpack());
    }

    public void Add(string key, LastWriterWins value) => _weak[key] = _weak.GetValueOrDefault(key, value).Merge(value);

    public void Add(string key, ConvergentState state) => _collections[key] = _collections.GetValueOrDefault(key)?.Merge(state) ?? state;

    private void Add(string register, RegisterState state) => _registers[register] =
        new PackedState(RegisterState.Merge(_registers.TryGetValue(register, out var known) ? [known.Unpack(), state] : [state])).Pack();
}
