namespace Cluster.PgWire;

/// <summary>The data of a session's transaction block, and how its queries see them. Decision 118 gives the reasons.</summary>
internal sealed partial class Transaction(IPgBackend backend, Settings settings, Action<string> warn)
{
    private readonly List<string> _files = [];

    /// <summary>Under REPEATABLE READ, the tables as they were at the block's first query.</summary>
    private IReadOnlyList<CatalogTable>? _snapshot;

    /// <summary>Whether a write waits for the end of the transaction. Otherwise it is the only one and the last statement.</summary>
    public bool StagesWrites { get; set; }

    /// <summary>Null in DuckDB's SQL.</summary>
    public Moment? Moment { get; set; }

    /// <summary>The block's writes; null if it has none.</summary>
    public StagedTable? Staged { get; set; }

    /// <summary>Returns the columns of the staged table, or null for any other source.</summary>
    public List<(string Name, string Type)>? ColumnsOf(string source) => Staged?.IsNamed(SqlToken.Unquoted(source)) != true ? null
        : Staged.State == StagedState.Dropped ? throw NoTable(Staged.Name)
        : Staged.Columns;

    /// <summary>The columns of the staged table by its name, so that the statement for each of its rows is translated only once.</summary>
    public Dictionary<string, List<(string Name, string Type)>> KnownSources() =>
        Staged is { State: not StagedState.Dropped } table ? new() { [SqlText.Identifier(table.Name)] = table.Columns } : [];

    public async Task<IReadOnlyList<CatalogTable>> ListTablesAsync(bool withColumns, CancellationToken stop)
    {
        var tables = await backend.ListTablesAsync(withColumns, stop);
        if (Staged is not { State: StagedState.Created or StagedState.Dropped } staged)
            return tables;

        var columns = staged.Columns.ConvertAll(column => (column.Name, column.Type, !staged.NotNull.Contains(column.Name)));
        var others = tables.Where(table => !staged.IsNamed(table.Name));
        return [.. staged.State == StagedState.Dropped ? others : others.Append(new(staged.Name, null, columns, null))];
    }

    /// <summary>Refuses a statement for which the block has no consistent tables.</summary>
    public void CheckCanRun()
    {
        if (Staged is not null && settings.IsRepeatable)
            throw NotInBlock("A block that has written cannot have REPEATABLE READ");

        if (Staged is { Deferred: not null })
            throw NotInBlock($"The change of {Staged.Name} runs at COMMIT, so no other statement can follow it");
    }

    /// <summary>Edits translated SQL, so that it reads the tables as the block sees them.</summary>
    public async Task<string> ReadAsync(string sql, CancellationToken stop)
    {
        if (Staged is null && !settings.IsRepeatable)
            return sql;

        // The translator puts a note and an alias after each table. With AT, the user has chosen a version.
        var tokens = Tokens.Of(sql).ToList();
        var tables = Enumerable.Range(0, tokens.Count).Where(at => TypeNote.Follows(sql, tokens[at].End) && tokens.At(at + 3) != "at")
            .Select(at => (Name: tokens[at], Alias: tokens[at + 2])).Reverse().ToList();
        if (Staged is not { } staged)
        {
            await RepeatAsync(tables.ConvertAll(table => table.Name.Value), stop);
            return sql;
        }

        await ThrowIfBlindAsync([.. tables.Select(table => table.Name.Value).Where(name => !staged.IsNamed(name))], stop);
        return tables.Where(table => staged.IsNamed(table.Name.Value))
            .Aggregate(sql, (text, table) => $"{text[..table.Name.Start]}({staged.Rows}) AS {text[table.Alias.Start..]}");
    }

    /// <summary>Checks a query that runs in DuckDB's SQL, such as DESCRIBE or a query of the catalog. It reads the stored tables.</summary>
    public async Task CheckUntranslatedAsync(Statement statement, CancellationToken stop)
    {
        if (Staged is null && !settings.IsRepeatable)
            return;

        if (statement.Keyword is "show" or "describe" or "desc")
            throw NotInBlock($"{statement.Keyword.ToUpperInvariant()} would not show the tables as this block sees them");

        var tokens = Tokens.Of(statement.Text).ToList();
        var names = tokens.Where((_, at) => (tokens.At(at - 2), tokens.At(at - 1), tokens.At(at + 1))
            is (_, "from" or "join" or "table" or "," or "(", not ".") or ("public" or "\"public\"", ".", _))
            .Select(token => token.Value).ToList();
        await (Staged is null ? RepeatAsync([], stop) : ThrowIfBlindAsync(names, stop));
    }

    /// <summary>Forgets the block, and deletes its temporary files.</summary>
    public async Task EndAsync()
    {
        List<string> files = [.. _files];
        (StagesWrites, Staged, _snapshot) = (false, null, null);
        _files.Clear();
        if (files.Count > 0)
            await Parallel.ForEachAsync(files, async (file, _) => await backend.DeleteFileAsync(file));
    }

    private static PgException NoTable(string name) => new(SqlState.UnknownTable, $"There is no table {name}.");

    private static PgException NotInBlock(string reason) =>
        new(SqlState.InTransaction, $"{reason}. Run this statement by itself, outside a transaction block.");

    private static CatalogTable? Find(IEnumerable<CatalogTable> tables, string name) =>
        tables.FirstOrDefault(table => table.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Refuses to read the staged table as it is stored, by its name or through views.</summary>
    private async Task ThrowIfBlindAsync(List<string> names, CancellationToken stop)
    {
        var tables = names.Count == 0 ? [] : await backend.ListTablesAsync(withColumns: false, stop);
        var reached = names.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var pending = new Queue<string>(reached);
        while (pending.TryDequeue(out var name))
        {
            if (Staged!.IsNamed(name))
                throw NotInBlock($"A view or a query of the catalog would not see what this block has written to {Staged.Name}");

            Tokens.Of(Find(tables, name)?.Query ?? "").Select(token => token.Value).Where(reached.Add).ToList().ForEach(pending.Enqueue);
        }
    }

    /// <summary>Takes the block's snapshot at its first query. Refuses a later query whose sources do not fit it.</summary>
    private async Task RepeatAsync(List<string> sources, CancellationToken stop)
    {
        var (isFirst, latest) = (_snapshot is null, await backend.ListTablesAsync(withColumns: false, stop));
        _snapshot ??= latest;
        var versions = _snapshot.Where(table => table.Version is not null).DistinctBy(table => table.Location);
        Moment = new(Moment!.Now, versions.ToDictionary(table => table.Location!, table => table.Version!.Value), !isFirst);
        foreach (var name in sources)
        {
            var (then, now) = (Find(_snapshot, name), Find(latest, name));
            if (then?.Location != now?.Location || (then?.Version is not null && !then.Columns.SequenceEqual(now!.Columns)))
                throw new PgException(SqlState.Conflict, $"The table {name} was created or altered during this block. Run it again.");

            // Silos check the sources of views. A query that names only files does not reach that check.
            if (now is null && !isFirst)
                throw NotInBlock("Under REPEATABLE READ, only a block's first query can read a file");
        }
    }
}
