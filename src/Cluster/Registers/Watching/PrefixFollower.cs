using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;

namespace Cluster.Registers.Watching;

/// <summary>
/// The watcher's side of a prefix watch: turns replicas' hints into names to read, and strong reads into events. It uses neither the
/// network nor a clock, and is not thread-safe.
/// </summary>
/// <remarks>
/// A write that took effect is on a majority of replicas, so a watcher that follows a majority gets a hint of it. Only strong reads
/// decide what is reported. Report the reads of <see cref="Take"/> before anything else is called.
/// </remarks>
internal sealed class PrefixFollower(string prefix, RegisterDurability durability)
{
    /// <summary>The delay before rereading a value that should have expired. The silos' clocks may differ.</summary>
    private static readonly TimeSpan ExpiryPause = TimeSpan.FromMilliseconds(250);

    private static readonly Comparer<(TimeSpan At, string Name)> ByTime = Comparer<(TimeSpan At, string Name)>.Create(
        (one, other) => one.At == other.At ? string.CompareOrdinal(one.Name, other.Name) : one.At.CompareTo(other.At));

    private readonly Dictionary<string, Replica> _replicas = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Reported>[] _reported =
        [.. Enumerable.Range(0, RegisterShards.Durable).Select(_ => new Dictionary<string, Reported>(StringComparer.Ordinal))];

    private readonly Queue<string> _queue = new();

    /// <summary>The registers to read, with the expiry of each hinted version. The read determines which version applies.</summary>
    private readonly Dictionary<string, Dictionary<RegisterVersion, TimeSpan>?> _wanted = new(StringComparer.Ordinal);
    private readonly SortedSet<(TimeSpan At, string Name)> _expiries = new(ByTime);

    /// <summary>The number of queued reads that the listing still needs. Null until a quorum of each shard is listed.</summary>
    private int? _unlisted;

    /// <summary>Whether a quorum of each shard's replicas is listed and responded to the last poll.</summary>
    public bool HasQuorums => Enumerable.Range(0, RegisterShards.Durable).All(HasQuorum);

    /// <summary>Whether every write acknowledged before the watch began, or before <see cref="Interrupt"/>, was reported.</summary>
    public bool IsListed => _unlisted == 0;

    /// <summary>When <see cref="Take"/> will next return a name if no more hints arrive. Null if never.</summary>
    public TimeSpan? NextRead => _queue.Count > 0 ? TimeSpan.Zero : _expiries.Count > 0 ? _expiries.Min.At : null;

    public PrefixQuestion QuestionFor(string silo) => _replicas.TryGetValue(silo, out var replica)
        ? new PrefixQuestion(prefix, durability, replica.News.Cursor, [.. replica.Open.Keys])
        : new PrefixQuestion(prefix, durability, null, []);

    /// <summary>Processes a silo's response to the last poll.</summary>
    public void Receive(string silo, PrefixNews news, TimeSpan now)
    {
        var replica = _replicas[silo] = new Replica(news with { Hints = [] });
        foreach (var hint in news.Hints)
            Receive(replica, hint, now);

        // Sweeps remove deleted registers, so absence from a listing may be the only sign of a deletion.
        HashSet<string> listed = news.Listed.Length == 0 ? [] : [.. news.Hints.Select(hint => hint.Name)];
        foreach (var name in news.Listed.SelectMany(shard => _reported[shard].Keys).Where(name => !listed.Contains(name)))
            Want(name);
        if (_unlisted is null && HasQuorums)
            _unlisted = _queue.Count;
    }

    /// <summary>A silo did not answer.</summary>
    public void OnNoResponse(string silo)
    {
        if (_replicas.TryGetValue(silo, out var replica))
            replica.IsSilent = true;
    }

    /// <summary>Marks the listing incomplete until quorums respond again and their hinted registers have been read.</summary>
    public void Interrupt() => _unlisted = null;

    /// <summary>The next registers to read strongly.</summary>
    public List<string> Take(int max, TimeSpan now)
    {
        while (_expiries.Count > 0 && _expiries.Min is var (at, name) && at <= now)
        {
            Want(name);
            Expire(name, ShardOf(name)[name], now + ExpiryPause);
        }

        var names = new List<string>();
        while (names.Count < max && _queue.TryDequeue(out var next))
            names.Add(next);
        return names;
    }

    /// <summary>Requeues a read that found no quorum.</summary>
    public void NotRead(string name)
    {
        _queue.Enqueue(name);
        if (_unlisted > 0)
            _unlisted = _wanted.Count;
    }

    /// <summary>Processes the result of a strong read.</summary>
    /// <returns>Whether to report an event.</returns>
    public bool Read(string name, RegisterVersion version, byte[]? value)
    {
        _wanted.Remove(name, out var hinted);
        if (_unlisted > 0)
            _unlisted--;
        foreach (var replica in _replicas.Values)
        {
            if (replica.Open.TryGetValue(name, out var open) && open <= version)
                replica.Open.Remove(name);
        }

        var shard = ShardOf(name);
        if (shard.TryGetValue(name, out var before))
        {
            if (value is not null && before.Version == version)
                return false;
            Expire(name, before, null);
        }

        if (value is null)
            return shard.Remove(name);
        var reported = shard[name] = new Reported(version, LeaseMark.Of(value) is null ? null : value);
        if (hinted is not null && hinted.TryGetValue(version, out var ends))
            Expire(name, reported, ends);
        return !LeaseMark.IsRenewal(before?.Leased, value);
    }

    private void Receive(Replica replica, PrefixHint hint, TimeSpan now)
    {
        var reported = ShardOf(hint.Name).GetValueOrDefault(hint.Name);

        // Competing proposals have the same version. Until one is decided, the earliest expiry counts.
        var expiry = now + hint.Lasts;
        if (hint.HasValue && hint.Version == reported?.Version)
        {
            if (!hint.IsOpen || reported.Expiry is null || expiry < reported.Expiry)
                Expire(hint.Name, reported, expiry);
            return;
        }

        if (hint.IsOpen ? hint.Version < reported?.Version : reported is null && !hint.HasValue)
            return;

        // A read may overtake an undecided change, and the replica that completes its quorum may crash before reporting it.
        if (hint.IsOpen)
            replica.Open[hint.Name] = hint.Version;
        Want(hint.Name);
        if (expiry is { } ends && ends < (_wanted[hint.Name]?.GetValueOrDefault(hint.Version, TimeSpan.MaxValue) ?? TimeSpan.MaxValue))
            (_wanted[hint.Name] ??= [])[hint.Version] = ends;
    }

    private bool HasQuorum(int shard)
    {
        var voters = _replicas.Values.Where(replica => !replica.IsSilent && replica.News.Cursor.Epochs[shard] > 0);
        return voters.Any(one =>
            voters.Count(other => other.News.Cursor.Epochs[shard] == one.News.Cursor.Epochs[shard]) >= one.News.Quorums[shard]);
    }

    private void Want(string name)
    {
        if (_wanted.TryAdd(name, null))
            _queue.Enqueue(name);
    }

    private void Expire(string name, Reported reported, TimeSpan? at)
    {
        if (reported.Expiry is { } before)
            _expiries.Remove((before, name));
        reported.Expiry = at;
        if (at is { } next)
            _expiries.Add((next, name));
    }

    private Dictionary<string, Reported> ShardOf(string name) => _reported[RegisterShards.Of(name)];

    private sealed class Replica(PrefixNews news)
    {
        public PrefixNews News => news;

        /// <summary>The replica's undecided changes that no read has returned yet.</summary>
        public Dictionary<string, RegisterVersion> Open { get; } = new(StringComparer.Ordinal);

        public bool IsSilent { get; set; }
    }

    /// <summary>A register that the watch has reported as existing.</summary>
    private sealed class Reported(RegisterVersion version, byte[]? leased)
    {
        public RegisterVersion Version => version;

        /// <summary>The value, if it has a lease: renewals write it again.</summary>
        public byte[]? Leased => leased;

        public TimeSpan? Expiry { get; set; }
    }
}
