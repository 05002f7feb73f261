using System.Runtime.InteropServices;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// A silo's rows of a table, each valid from its time until just before <see cref="JoinRow.Until"/>. Only an as-of join keeps rows whose
/// end is known.
/// </summary>
internal sealed class TableVersions(JoinStore store, TableSettings settings)
{
    private readonly JoinIndex _versions = new();
    private readonly PriorityQueue<JoinRow, long> _ended = new();
    private readonly Dictionary<byte[], JoinRow> _horizons = new(KeyComparer.Instance);

    // The inserted rows that have not ended, by their values.
    private readonly Dictionary<byte[], Stack<JoinRow>> _current = new(KeyComparer.Instance);

    public IEnumerable<JoinRow> Rows => _versions.All.Concat(_horizons.Values);

    /// <summary>Whether the table still has the versions that a key had at a time.</summary>
    public bool Knows(byte[] key, long time) => !(time < _horizons.GetValueOrDefault(key)?.Time);

    /// <summary>Drops the versions that have ended by a time, and returns the key's rows at that time.</summary>
    public IEnumerable<JoinRow> AdvanceTo(byte[] key, long time)
    {
        Forget(time);
        return _versions.Between(key, long.MinValue, time);
    }

    /// <summary>Applies a change. Returns why it contradicts the earlier ones, or null.</summary>
    public string? Apply(JoinRow change)
    {
        string? error = null;
        switch (change.Role)
        {
            case JoinRole.Insert:
                Keep(change);
                break;
            case JoinRole.Retract:
                error = Retract(change);
                break;
            case JoinRole.Clear:
                foreach (var row in _current.Values.SelectMany(rows => rows))
                    End(row, change.Time);

                _current.Clear();
                break;
            default:
                Upsert(change);
                break;
        }

        Forget(settings.IsAsOf ? long.MinValue : long.MaxValue);
        return error;
    }

    /// <summary>Adds a row that the store has.</summary>
    public void Index(JoinRow row)
    {
        if (row.Role == JoinRole.Horizon)
        {
            _horizons.Add(row.Key, row);
            return;
        }

        _versions.Add(row);
        if (row.Until < long.MaxValue)
            _ended.Enqueue(row, row.Until);
        else if (row.Role == JoinRole.Insert)
            (CollectionsMarshal.GetValueRefOrAddDefault(_current, row.Value, out _) ??= new(1)).Push(row);
    }

    /// <summary>Drops the rows that have ended by a time.</summary>
    public void Forget(long time)
    {
        while (_ended.TryPeek(out var row, out var until) && until <= time)
        {
            // A row is queued again when an out-of-order upsert shortens it.
            if (!_ended.Dequeue().IsKept)
                continue;

            _versions.Remove(row);
            store.Drop(row);
            if (settings.IsAsOf && Knows(row.Key, until))
            {
                if (_horizons.Remove(row.Key, out var horizon))
                    store.Drop(horizon);

                Keep(new JoinRow(JoinRole.Horizon, row.Key, until, default, []));
            }
        }
    }

    private void Upsert(JoinRow row)
    {
        var before = _versions.Last(row.Key, row.Time);
        row.Until = before?.Until ?? _versions.First(row.Key)?.Time ?? long.MaxValue;
        if (before is not null)
            End(before, row.Time);

        // A tombstone keeps an older upsert that arrives later from restoring the row.
        if (row.Role == JoinRole.Upsert || settings.IsDated)
            Keep(row);
    }

    private string? Retract(JoinRow change)
    {
        if (!_current.TryGetValue(change.Value, out var equal))
        {
            return _versions.First(change.Key) is null
                ? null
                : "A change removes this row, but the table has only other rows with its key. "
                    + "Each change needs the whole earlier row, and functions before AsTable must depend only on their arguments.";
        }

        var row = equal.Pop();
        if (equal.Count == 0)
            _current.Remove(change.Value);

        End(row, change.Time);
        return change.Time < row.Time ? "A change removes this row before the time when it was added. Use WithTime(c => c.Time)." : null;
    }

    private void Keep(JoinRow row)
    {
        store.Keep(row);
        Index(row);
    }

    private void End(JoinRow row, long time)
    {
        row.Until = time;
        store.Changed(row);
        _ended.Enqueue(row, time);
    }
}
