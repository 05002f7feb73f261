namespace Cluster.Streams.Pipelines;

/// <summary>Keeps the followed tables of databases by primary key, so that the log need not have the old rows.</summary>
internal sealed class SourceTables(RowPlan plan, int[] tables, RowStore store)
{
    private readonly StoredRows[] _rows = Array.ConvertAll(tables, _ => store.NewTable());
    private readonly NetChanges?[] _read = new NetChanges?[tables.Length];

    /// <summary>Takes a change that this silo has read: an old key and a new row. With neither, it is a truncation.</summary>
    public void Add(int table, byte[] oldKey, byte[] row)
    {
        ref var read = ref _read[Array.IndexOf(tables, table)];
        if (oldKey.Length + row.Length == 0)
            read = new(plan.Tables[table].Keys) { IsCleared = true };
        else
            (read ??= new(plan.Tables[table].Keys)).Add(oldKey, row);
    }

    /// <summary>Applies what all silos have read, and adds the old and the new rows to an epoch's changes.</summary>
    public async Task ApplyAsync(RowTable[] changes, RowShuffle shuffle, CancellationToken cancellationToken)
    {
        if (tables.Length == 0)
            return;

        int[] all = [.. Enumerable.Range(0, tables.Length)];
        var (whole, partial) = (Array.ConvertAll(all, _ => new RowTable()), Array.ConvertAll(all, _ => new RowTable()));
        foreach (var i in all)
        {
            foreach (var (key, (row, origin)) in _read[i]?.Rows ?? [])
                _ = origin is null ? whole[i].Add(new(key, row, 1)) : partial[i].Add(new(origin, TextValues.Prepend(key, row), 1));
        }

        // A row that lacks values first visits the silo of its predecessor.
        var cleared = all.Sum(i => _read[i]?.IsCleared == true ? 1L << i : 0);
        cleared = await shuffle.RunAsync(partial, all, cleared, cancellationToken).ConfigureAwait(false);
        Array.Clear(_read);
        foreach (var i in all)
        {
            foreach (var (origin, row, _) in partial[i].All)
            {
                var earlier = TextValues.Skip(_rows[i].Of(origin).FirstOrDefault().Row);
                whole[i].Add(new(TextValues.First(row).ToArray(), NetChanges.Complete(TextValues.Skip(row), earlier), 1));
            }
        }

        await shuffle.RunAsync(whole, all, 0, cancellationToken).ConfigureAwait(false);
        foreach (var i in all)
        {
            var changed = changes[tables[i]];
            changed.AddAll(((cleared >> i) & 1) == 1 ? _rows[i].All : whole[i].Keys.SelectMany(_rows[i].Of), -1);
            changed.AddAll(whole[i].All.Where(row => row.Row.Length > 0).Select(row => row with { Row = [TextValues.Null, .. row.Row] }));

            // Removing first keeps a key at one row, which takes the least memory.
            _rows[i].AddAll(changed.All.Where(row => row.Count < 0));
            _rows[i].AddAll(changed.All.Where(row => row.Count > 0));
        }
    }
}
