namespace Cluster.Streams.Protocol;

/// <summary>
/// Updates the tops whose rows changed in the open epoch. A pair is a row and its number of copies, and lower keys rank first. No sorted
/// index is kept: only a top that has lost a row without a better one to replace it scans its partition.
/// </summary>
/// <param name="rows">The rows to rank.</param>
/// <param name="size">How many rows a top has.</param>
internal sealed class Ranking(WindowPairs rows, int size)
{
    private readonly PriorityQueue<int, int> _worstFirst =
        new(Comparer<int>.Create((left, right) => rows.KeyOf(right).SequenceCompareTo(rows.KeyOf(left))));

    private readonly Stack<int> _bestFirst = [];
    private readonly HashSet<int> _kept = [];
    private readonly List<int> _pool = [];
    private readonly List<int> _shown = [];

    /// <summary>Removes the rows below each top. Without retractions, they can never reenter it.</summary>
    public void Prune()
    {
        foreach (var changed in rows.ChangedGroups())
        {
            rows.FindGroup(rows.NameOf(changed), _pool);
            Replace(rows, _pool);
        }
    }

    /// <summary>Updates the tops in another table, and keeps all rows.</summary>
    /// <exception cref="InvalidOperationException">A retracted row was never added.</exception>
    public void Update(WindowPairs tops, StreamRules rules)
    {
        var changed = rows.Changed();
        foreach (var index in changed.Where(index => rows.ValueOf(index) <= 0))
        {
            rows.Remove(rows.ValueOf(index) == 0 ? index : throw new InvalidOperationException(
                "Top was asked to retract a row that it never received. A function before it depends on more than its arguments, such as "
                + "the clock or a random number. Move that function after Top."));
        }

        foreach (var partition in changed.GroupBy(rows.GroupOf))
        {
            var name = rows.NameOf(partition.First());
            tops.FindGroup(name, _shown);
            if (!TryPool(tops, partition) && rules.RefillsTops)
                rows.FindGroup(name, _pool);

            Replace(tops, _shown);
        }
    }

    /// <summary>Pools all rows that rank no lower than the old top's last row. False if they are too few for the new top.</summary>
    private bool TryPool(WindowPairs tops, IEnumerable<int> changed)
    {
        var (last, shown) = (-1, 0L);
        _kept.Clear();
        foreach (var index in _shown)
        {
            last = last < 0 || tops.KeyOf(index).SequenceCompareTo(tops.KeyOf(last)) > 0 ? index : last;
            shown += tops.ValueOf(index);
            if (rows.Find(tops.KeyOf(index)) is >= 0 and var row)
                _kept.Add(row);
        }

        _pool.Clear();
        _pool.AddRange(_kept);
        bool RanksHighEnough(int row) => shown < size || rows.KeyOf(row).SequenceCompareTo(tops.KeyOf(last)) < 0;
        _pool.AddRange(changed.Where(row => rows.ValueOf(row) > 0 && RanksHighEnough(row) && !_kept.Contains(row)));
        return shown < size || _pool.Sum(rows.ValueOf) >= size;
    }

    /// <summary>Replaces some pairs of a table with the best rows of the pool.</summary>
    private void Replace(WindowPairs table, List<int> old)
    {
        foreach (var row in _pool)
        {
            if (_worstFirst.Count < size)
                _worstFirst.Enqueue(row, row);
            else
                _worstFirst.EnqueueDequeue(row, row);
        }

        _bestFirst.Clear();
        while (_worstFirst.Count > 0)
            _bestFirst.Push(_worstFirst.Dequeue());

        _kept.Clear();
        for (long room = size; room > 0 && _bestFirst.TryPop(out var row); room -= rows.ValueOf(row))
            _kept.Add(table.Set(rows.KeyOf(row), Math.Min(room, rows.ValueOf(row))));

        foreach (var index in old.Where(index => !_kept.Contains(index)))
            table.Remove(index);
    }
}
