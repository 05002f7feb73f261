using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Repair;

/// <summary>
/// A shard's registers as weaker readers see them, by keys: a letter for the type, then the name. It stores counters, sets and maps,
/// and those values that are newer than the strong replica's. All other values are read from the strong replica.
/// </summary>
/// <param name="strong">The strong replica's registers.</param>
internal sealed class WeakStore(RegisterTable strong) : ConvergentStore<ConvergentState>(ConvergentState.Empty)
{
    /// <summary>The key prefix of last-writer-wins values, including strong ones.</summary>
    public const char ValuePrefix = 'v';

    /// <summary>The key prefix of values in in-memory shards.</summary>
    public const char InMemoryPrefix = 'r';

    /// <summary>The estimated object overhead of a state or a map entry, in bytes.</summary>
    private const int Overhead = 280;

    private long _origin;

    /// <summary>Gives timestamps for <see cref="ChangedAt"/>; null while the log is replayed.</summary>
    public Func<long>? Clock { get; set; }

    /// <summary>About how much memory the states take.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that is deleted or has a time to live.</summary>
    public long DeletedOrExpiringBytes { get; private set; }

    /// <summary>Whether weaker readers see no register, not even a deleted one.</summary>
    public bool IsEmpty => Table.Count == 0 && !strong.Names.Any(register => strong.HasDecided(register));

    /// <summary>The values that are newer than the strong replica's, in no order.</summary>
    public IEnumerable<(string Key, LastWriterWins Value)> Values => ValuesOf(Table.Cells);

    /// <summary>The version of a value that is not here.</summary>
    public WeakVersion Floor => new(strong.Blank.Current.Version, default);

    public static long SizeOf(string key, LastWriterWins value) => Overhead + 2 * key.Length + (value.Value?.Length ?? 0);

    public string KeyOf(string register) => strong.Prefix + register;

    /// <summary>Like the indexer, but a value that is not here is absent at <see cref="Floor"/>.</summary>
    public ConvergentState Read(string key)
    {
        var state = this[key];
        var isRemoved = state == ConvergentState.Empty && key[0] == strong.Prefix && Floor != default;
        return isRemoved ? ConvergentState.Of(new LastWriterWins(Floor, null)) : state;
    }

    /// <summary>Whether this replica is recent enough to serve a session that has seen the given version.</summary>
    /// <remarks>The floor applies only to missing values, because a write in flight during a sweep can end up below it.</remarks>
    public bool HasReached(string key, WeakVersion seen) => (this[key].Value?.Version ?? Floor) >= seen;

    /// <summary>The strong version to base a weaker write on: the highest of the local one, the session's and the origin.</summary>
    public Carstamp Over(ConvergentState state, Carstamp seen)
    {
        var known = state.Value?.Version.Over ?? default;
        var newest = known > seen ? known : seen;
        var origin = Math.Max(_origin, Floor.Over.Time);
        return newest.Time < origin ? new Carstamp(origin, 0, 0) : newest;
    }

    /// <summary>Makes later writes here no older than an origin, see <see cref="ReplicaConfiguration.Origin"/>.</summary>
    public void Raise(long origin) => _origin = Math.Max(_origin, origin);

    /// <summary>The timestamp of a register's last change; 0 when that is not known.</summary>
    public long ChangedAt(string key) => Table.Find(key)?.ChangedAt ?? (key[0] == strong.Prefix ? strong.ChangedAt(key.AsSpan(1)) : 0);

    /// <summary>The registers of a range, in no order.</summary>
    /// <param name="range">The names.</param>
    /// <param name="isWanted">Once it rejects a key, it must reject all later names too, because they are not looked at.</param>
    public IEnumerable<KeyValuePair<string, ConvergentState>> All(NameRange range, Func<string, bool> isWanted) => Table
        .Ordered(key => key.AsSpan(1)).In(range).TakeWhile(isWanted)
        .Concat(StrongOnly(strong.NamesIn(range)).TakeWhile(isWanted))
        .Select(key => KeyValuePair.Create(key, this[key]));

    public IEnumerable<(string Key, LastWriterWins Value)> ValuesIn(int leaf) => Table.HasLeaf(leaf) ? ValuesOf(Table.InLeaf(leaf)) : [];

    /// <summary>The counters, sets and maps of a leaf.</summary>
    public IEnumerable<(string Key, ConvergentState State)> CollectionsIn(int leaf) =>
        Table.HasLeaf(leaf) ? Table.InLeaf(leaf).Where(cell => cell.Value.Value is null).Select(cell => (cell.Name, cell.Value)) : [];

    /// <summary>Whether the strong replica has a decided value or deletion for a key.</summary>
    public bool HasStrong(string key) => key[0] == strong.Prefix && strong.HasDecided(key.AsSpan(1));

    /// <summary>Records that the strong replica's decided version has changed. Null means none.</summary>
    public void StrongChanged(string register, Carstamp? before, Carstamp? after)
    {
        var cell = Table.Count == 0 ? null : Table.Find(KeyOf(register));
        if (cell is not null && (after is null || cell.Value.Value!.Version > new WeakVersion(after.Value, default)))
            return;
        Tree.Change(Fingerprint.Of(strong.Prefix, register), cell?.Value.Digest ?? DigestOf(before), DigestOf(after));
        if (cell is not null)
            Remove(cell);
    }

    /// <summary>Removes a value of this store.</summary>
    public void Forget(string key)
    {
        if (Table.Find(key) is not { } cell)
            return;
        Tree.Change(Fingerprint.Of(key), cell.Value.Digest, Underlying(key)?.Digest);
        Remove(cell);
    }

    protected override ConvergentState? Underlying(string register) =>
        register[0] == strong.Prefix && strong.Decided(register.AsSpan(1)) is var (version, value)
            ? ConvergentState.Of(version, value)
            : null;

    // Every replica that has a floor has all values below it that were not removed.
    protected override bool WasRemoved(ConvergentState state) => state.Value?.Version < Floor;

    protected override IEnumerable<string> NamesIn(int leaf) => base.NamesIn(leaf).Concat(StrongOnly(strong.NamesIn(leaf)));

    protected override void Put(LeafTable<ConvergentState>.Cell cell, ConvergentState state)
    {
        if (cell.Value is not null)
            Count(cell, -1);
        (cell.Value, cell.ChangedAt) = (state, Clock?.Invoke() ?? 0);
        Count(cell, 1);
    }

    private static IEnumerable<(string Key, LastWriterWins Value)> ValuesOf(IEnumerable<LeafTable<ConvergentState>.Cell> cells) =>
        cells.Where(cell => cell.Value.Value is not null).Select(cell => (cell.Name, cell.Value.Value!));

    private static ulong? DigestOf(Carstamp? version) =>
        version is { } over ? ConvergentState.DigestOf(new WeakVersion(over, default)) : null;

    private IEnumerable<string> StrongOnly(IEnumerable<string> registers) =>
        registers.Where(register => strong.HasDecided(register)).Select(KeyOf).Where(key => Table.Find(key) is null);

    private void Remove(LeafTable<ConvergentState>.Cell cell)
    {
        Count(cell, -1);
        Table.Remove(cell);

        // If logged later, the delta would follow the entry that removed or superseded it.
        Unwritten.Remove(cell.Name);
    }

    private void Count(LeafTable<ConvergentState>.Cell cell, int sign)
    {
        if (cell.Value.Value is { } value)
        {
            var bytes = sign * SizeOf(cell.Name, value);
            Bytes += bytes;
            DeletedOrExpiringBytes += Garbage.IsDeletedOrExpiring(value.Value) ? bytes : 0;
            return;
        }

        var entries = cell.Value.Map?.Entries.Sum(entry => Overhead + 2L * entry.Key.Length + entry.Value.Length) ?? Overhead;
        Bytes += sign * (Overhead + 2 * cell.Name.Length + entries);
    }
}
