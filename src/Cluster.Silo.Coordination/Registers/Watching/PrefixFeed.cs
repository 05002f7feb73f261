using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Watching;

/// <summary>
/// The silo's state for all watches of one prefix: the distinct names that its replicas changed recently. A watcher whose cursor is older
/// than this history gets a full listing. Uses no network or clock. Thread-safe.
/// </summary>
/// <param name="id">Never used for another feed.</param>
/// <param name="names">Returns the names under the prefix in one of the 64 shards.</param>
/// <param name="peek">Returns the replica's state of a register.</param>
/// <param name="capacity">The maximum number of names in the history, and the approximate maximum per response.</param>
internal sealed class PrefixFeed(Guid id, Func<int, IEnumerable<string>> names, Func<string, RegisterState> peek, int capacity = 16_384)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<(string Name, long Position)> _changes = new();
    private readonly Dictionary<string, LinkedListNode<(string Name, long Position)>> _byName = new(StringComparer.Ordinal);
    private TaskCompletionSource? _changed;
    private long _position;
    private long _forgotten;
    private long _agedAt;
    private bool _isAsked = true;

    /// <summary>Notes that a replica has changed a register.</summary>
    public void Touch(string name)
    {
        lock (_gate)
        {
            if (_byName.Remove(name, out var earlier))
                _changes.Remove(earlier);
            _byName.Add(name, _changes.AddLast((name, ++_position)));
            if (_changes.Count > capacity)
                Forget(_changes.First!.Value.Position);
            _changed?.SetResult();
            _changed = null;
        }
    }

    /// <summary>Completes when there are changes or listings that the cursor has not seen.</summary>
    /// <param name="cursor">The watcher's cursor.</param>
    /// <param name="epochs">For each shard, the epoch in which the replica votes; else 0.</param>
    public Task WhenChanged(PrefixCursor? cursor, long[] epochs)
    {
        lock (_gate)
        {
            _isAsked = true;
            return cursor?.Feed == id && cursor.Position == _position && cursor.Epochs.AsSpan().SequenceEqual(epochs)
                ? (_changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                : Task.CompletedTask;
        }
    }

    /// <summary>Answers a watcher.</summary>
    /// <param name="question">The watcher's request.</param>
    /// <param name="epochs">For each shard, the epoch in which the replica votes; else 0. Read before this call.</param>
    /// <param name="quorums">For each shard, the size of a quorum.</param>
    /// <param name="now">The wall clock, by which values expire.</param>
    public PrefixNews Answer(PrefixQuestion question, long[] epochs, int[] quorums, DateTimeOffset now)
    {
        // Read the position before any state, so that concurrent changes appear in the next response.
        var (position, changed) = Since(question.Cursor);
        var followed = epochs.Select((epoch, shard) => changed is not null && question.Cursor!.Epochs[shard] == epoch ? epoch : 0)
            .ToArray();
        var hinted = (changed ?? []).Concat(question.Open).Where(name => followed[RegisterShards.Of(name)] > 0).ToHashSet();
        var listed = new List<int>();
        for (var turn = 0; turn < epochs.Length && (listed.Count == 0 || hinted.Count < capacity); turn++)
        {
            // Not always from shard 0: a watcher that falls behind again and again would never get to the last one.
            var shard = (int)((position + turn) % epochs.Length);
            if (followed[shard] == epochs[shard])
                continue;
            hinted.UnionWith(names(shard));
            followed[shard] = epochs[shard];
            listed.Add(shard);
        }

        return new PrefixNews(new PrefixCursor(id, position, followed), quorums, [.. listed], [.. hinted.Select(name => Hint(name, now))]);
    }

    /// <summary>Forgets the changes from before the last call.</summary>
    /// <returns>Whether a watcher has asked since then.</returns>
    public bool Age()
    {
        lock (_gate)
        {
            Forget(_agedAt);
            var wasAsked = _isAsked;
            (_agedAt, _isAsked) = (_position, false);
            return wasAsked;
        }
    }

    /// <summary>The names that changed after a cursor; null when they are not all known.</summary>
    private (long Position, List<string>? Changed) Since(PrefixCursor? cursor)
    {
        lock (_gate)
        {
            if (cursor?.Feed != id || cursor.Position < _forgotten)
                return (_position, null);
            var changed = new List<string>();
            for (var change = _changes.Last; change?.Value.Position > cursor.Position; change = change.Previous)
                changed.Add(change.Value.Name);
            changed.Reverse();
            return (_position, changed);
        }
    }

    private void Forget(long through)
    {
        while (_changes.First is { Value: var (name, position) } && position <= through)
        {
            _changes.RemoveFirst();
            _byName.Remove(name);
            _forgotten = position;
        }
    }

    private PrefixHint Hint(string name, DateTimeOffset now)
    {
        var state = peek(name);
        var newest = state.Open?.Result ?? state.Current;
        var content = RegisterContent.Of(newest);

        // A transaction's promise also counts as open: it may already be decided, which only a read can determine.
        return content.Pending is not null
            ? new PrefixHint(name, newest.Version.ToVersion(), HasValue: false, IsOpen: true, Lasts: null)
            : new PrefixHint(name, content.Version.ToVersion(), content.Stored is not null, state.Open is not null,
                StoredValue.EndOf(content.Stored) - now);
    }
}
