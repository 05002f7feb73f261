namespace Cluster.PgWire;

/// <summary>Stages the statements that write. Their rows wait in temporary files, which no other session reads.</summary>
internal sealed partial class Transaction
{
    private const int MaxValuesLength = 1 << 20;
    private const int MaxParts = 64;

    /// <summary>Takes a statement as the translator gives it. Returns its command, and the number of its rows if it has any.</summary>
    public async Task<(string Command, long? Rows)> StageAsync(string sql, CancellationToken stop)
    {
        var reader = new DialectReader(sql);
        var with = reader.Next == "with" ? reader.SkipTo("insert", "update", "delete", "merge") : "";
        return reader.Take("insert", "into") ? ("INSERT", await InsertAsync(reader, with, stop))
            : with.Length > 0 ? throw NotInBlock("In a transaction block, only INSERT can follow WITH")
            : reader.Take("update") ? ("UPDATE", await ChangeAsync(reader, stop))
            : reader.Take("delete", "from") ? ("DELETE", await ChangeAsync(reader, stop))
            : reader.Take("truncate", "table") || reader.Take("truncate") ? ("TRUNCATE TABLE", await TruncateAsync(reader, stop))
            : reader.Take("drop", "table") ? ("DROP TABLE", await DropAsync(reader, stop))
            : reader.Take("create", "table") ? ("CREATE TABLE", await CreateAsync(reader, replaces: false, stop))
            : reader.Take("create", "or", "replace", "table") ? ("CREATE TABLE", await CreateAsync(reader, replaces: true, stop))
            : (Defer(reader, sql), null);
    }

    /// <summary>Whether the block stages rows for the table that has this very list of columns.</summary>
    public bool TakesRowsOf(List<(string Name, string Type)>? columns) =>
        StagesWrites && Staged is { State: not StagedState.Dropped, Deferred: null } table && table.Columns == columns;

    /// <summary>Drivers send a statement for each row, so constants wait until they are worth a file. Returns their number.</summary>
    public async Task<long> AddValuesAsync(List<List<string>> rows, CancellationToken stop)
    {
        var length = rows.Sum(row => row.Sum(value => value.Length));
        Staged = Staged! with { Values = Staged.Values.AddRange(rows), ValuesLength = Staged.ValuesLength + length };
        if (Staged.ValuesLength > MaxValuesLength)
            await FlushAsync(stop);

        return rows.Count;
    }

    /// <summary>Moves the rows of VALUES into a file, which also checks their values. Returns their number.</summary>
    public async Task<long> FlushAsync(CancellationToken stop) =>
        Staged is { Values.IsEmpty: false } table ? await AddAsync(table with { Values = [], ValuesLength = 0 }, table.ValueRows, stop) : 0;

    private string Defer(DialectReader reader, string sql)
    {
        var (verb, _, kind) = (reader.Read(), reader.Take("or", "replace"), reader.Next);
        if ((verb, kind) is not (("create" or "drop", "view") or ("alter", "table")))
            throw NotInBlock($"This {verb.ToUpperInvariant()} statement cannot run in a transaction block");

        _ = (reader.Read(), reader.Take("if", "exists") || reader.Take("if", "not", "exists"));
        var command = $"{verb} {kind}".ToUpperInvariant();
        Staged = Staged is null
            ? new(reader.TableName(), IsStored: true, StagedState.Kept) { Deferred = sql }
            : throw NotInBlock($"{command} must be the only write of a transaction block, and this block has changed {Staged.Name}");
        return command;
    }

    /// <summary>Reads a table's name, and returns its state in the block. A missing table counts as dropped.</summary>
    private async Task<StagedTable> OpenAsync(DialectReader reader, CancellationToken stop)
    {
        var name = reader.TableName();
        if (reader.Next == ".")
            throw Absent.Schemas;

        if (Staged is not null)
        {
            return Staged.IsNamed(name) ? Staged : throw NotInBlock(
                $"A transaction block can change only one table. This one has changed {Staged.Name}, so it cannot change {name}");
        }

        if (await backend.ColumnsOfTableAsync(name, withSourceTypes: false, stop) is [_, ..] columns)
            return new(name, IsStored: true, StagedState.Kept) { Columns = columns };

        return Find(await backend.ListTablesAsync(withColumns: false, stop), name) switch
        {
            null => new(name, IsStored: false, StagedState.Dropped),
            { Query: not null } => throw new PgException(SqlState.WrongKind, $"{name} is a view, not a table."),
            _ => new(name, IsStored: true, StagedState.Kept) { Columns = await DescribeAsync($"FROM {SqlText.Identifier(name)}", stop) },
        };
    }

    private async Task<StagedTable> OpenExistingAsync(DialectReader reader, CancellationToken stop) =>
        await OpenAsync(reader, stop) is var table && table.State != StagedState.Dropped ? table : throw NoTable(table.Name);

    private async Task<long?> DropAsync(DialectReader reader, CancellationToken stop)
    {
        var table = await (reader.Take("if", "exists") ? OpenAsync(reader, stop) : OpenExistingAsync(reader, stop));
        Staged = table.State == StagedState.Dropped ? Staged : new(table.Name, table.IsStored, StagedState.Dropped);
        return null;
    }

    private async Task<long?> TruncateAsync(DialectReader reader, CancellationToken stop)
    {
        var table = await OpenExistingAsync(reader, stop);
        Staged = reader.Next is "" ? Emptied(table) : throw new PgException(SqlState.SyntaxError, "TRUNCATE takes only one table's name.");
        return null;
    }

    private static StagedTable Emptied(StagedTable table) => table with
    {
        State = table.State == StagedState.Kept ? StagedState.Emptied : table.State,
        Added = [],
        Values = [],
        ValuesLength = 0,
        Removed = [],
    };

    private async Task<long?> CreateAsync(DialectReader reader, bool replaces, CancellationToken stop)
    {
        var keeps = reader.Take("if", "not", "exists");
        var old = await OpenAsync(reader, stop);
        if (old.State != StagedState.Dropped && !replaces)
            return keeps ? null : throw new PgException(SqlState.DuplicateTable, $"The table {old.Name} already exists.");

        var table = new StagedTable(old.Name, old.IsStored, StagedState.Created);
        var definitions = reader.Next == "(" ? reader.InParentheses(() => reader.List(() => Definition(reader, table.NotNull))) : null;
        table = table with { Layout = reader.SkipTo("as") };
        if (reader.Take("as") == (definitions is not null))
            throw NotInBlock("In a transaction block, CREATE TABLE needs either columns with their types, or AS and a query");

        if (definitions is not null)
        {
            Staged = table with { Columns = await DescribeAsync($"SELECT {string.Join(", ", definitions)}", stop) };
            return null;
        }

        var query = await ReadAsync(reader.SkipTo(), stop);
        table = table with { Columns = await DescribeAsync(query, stop) };
        return await AddAsync(table, query, stop);
    }

    /// <summary>Reads a column's definition, and returns an expression with its name and type.</summary>
    private static string Definition(DialectReader reader, List<string> notNull)
    {
        var name = reader.Next is ['"', ..] ? reader.Name() : null;
        var type = reader.SkipTo(",", "not", "null", "primary", "unique", "default", "references", "check", "constraint", "generated");
        if (name is not null && !reader.Take("null") && reader.Take("not", "null"))
            notNull.Add(name);

        return name is not null && reader.Next is "," or ")"
            ? $"CAST(NULL AS {type}) AS {SqlText.Identifier(name)}"
            : throw new PgException(
                SqlState.NotSupported, "Keys, defaults and checks are not supported. A column has a name, a type and optionally NOT NULL.");
    }

    private async Task<long> InsertAsync(DialectReader reader, string with, CancellationToken stop)
    {
        var (table, names) = (await OpenExistingAsync(reader, stop), reader.Names());
        if (names.Distinct().Count() < names.Count || !names.TrueForAll(name => table.Columns.Exists(column => column.Name == name)))
            throw new PgException(SqlState.AmbiguousColumn, $"Name each column of {table.Name} at most once.");

        if (!reader.Take("values"))
        {
            var select = table.Select(name => names.Contains(name) ? SqlText.Identifier(name) : "NULL");
            var source = $"({reader.SkipTo()}) _s({string.Join(", ", names.Select(SqlText.Identifier))})";
            return await AddAsync(table, await ReadAsync($"{with} {select} FROM {source}", stop), stop);
        }

        var places = table.Columns.ConvertAll(column => names.IndexOf(column.Name));
        var rows = reader.List(() => reader.InParentheses(() => reader.List(() => reader.SkipTo(",")))).ConvertAll(values =>
            values.Count == names.Count
                ? places.ConvertAll(place => place < 0 ? "NULL" : values[place])
                : throw new PgException(SqlState.SyntaxError, $"Each row of VALUES needs {names.Count} values."));
        var all = rows.SelectMany(row => row);
        if (with.Length > 0 || all.Any(value => TypeNote.In(value).Any() || IsRandom(value)))
            return await AddAsync(table, await ReadAsync(with + (table with { Values = [.. rows] }).ValueRows, stop), stop);

        Staged = table;
        return await AddValuesAsync(rows, stop);
    }

    private static bool IsRandom(string sql) =>
        sql.Contains("random", StringComparison.OrdinalIgnoreCase) && Tokens.Of(sql).Any(token => token.Text == "random");

    /// <summary>Stages an UPDATE or a DELETE.</summary>
    private async Task<long> ChangeAsync(DialectReader reader, CancellationToken stop)
    {
        const string Origin = "\"cluster origin\"";
        await FlushAsync(stop);
        var table = await OpenExistingAsync(reader, stop);
        reader.Expect("as");
        table = table with { Alias = reader.Read() };
        var assigned = new Dictionary<string, string>();
        for (var more = reader.Take("set"); more; more = reader.Take(","))
        {
            var (name, _) = (reader.Name(), reader.Read());
            if (!assigned.TryAdd(name, await ReadAsync(reader.SkipTo(",", "from", "where"), stop)))
                throw new PgException(SqlState.SyntaxError, $"The column {name} is assigned twice.");
        }

        if (assigned.Count == 0 && reader.Next is "")
        {
            var count = (long)(await AskAsync($"SELECT count(*) FROM ({table.Rows})", stop))[0][0]!;
            Staged = Emptied(table);
            return count;
        }

        var condition = reader.Take("where") ? await ReadAsync(reader.SkipTo(), stop)
            : reader.Next is "" ? "true"
            : throw NotInBlock("In a transaction block, UPDATE cannot have FROM, nor DELETE have USING. A subquery can replace them");
        if (IsRandom(condition))
            throw NotInBlock("A transaction block tests a condition again at COMMIT, so the condition cannot have random()");

        // The condition is evaluated once for each row. Origin 0 is a new row that stays, 1 one that changes, and 2 a stored one.
        var (file, _) = await WriteFileAsync(
            $"SELECT *, CAST(({condition}) IS TRUE AS INT) AS {Origin} FROM ({table.NewRows}) AS {table.Alias} "
            + $"UNION ALL SELECT *, 2 FROM ({table.KeptRows}) AS {table.Alias} WHERE {condition}",
            stop);
        var counts = (await AskAsync($"SELECT count(*) FILTER ({Origin} > 0), count(*) FILTER ({Origin} = 2) FROM {file}", stop))[0];
        var copies = $"{table.Select(SqlText.Identifier)} FROM {file} WHERE {Origin}";
        table = table with
        {
            Added = [$"{copies} = 0"],
            Removed = counts[1] is 0L ? table.Removed : table.Removed.Add((condition, $"{copies} = 2")),
        };
        if (assigned.Count == 0)
        {
            Staged = table;
            return (long)counts[0]!;
        }

        var values = table.Select(name => assigned.GetValueOrDefault(name, SqlText.Identifier(name)));
        return await AddAsync(table, $"{values} FROM ({copies} > 0) AS {table.Alias}", stop);
    }

    /// <summary>Stages a table with the rows of a query added, and returns their number.</summary>
    private async Task<long> AddAsync(StagedTable table, string query, CancellationToken stop)
    {
        if (table.Added.Count >= MaxParts)
        {
            var (merged, _) = await WriteFileAsync((table with { Values = [] }).NewRows, stop);
            table = table with { Added = [$"{table.Select(SqlText.Identifier)} FROM {merged}"] };
        }

        var (file, rows) = await WriteFileAsync(query, stop);
        Staged = table with { Added = table.Added.Add($"{table.Select(SqlText.Identifier)} FROM {file}") };
        return rows;
    }

    /// <summary>Stores the result of a query. Returns the file's path in quotes.</summary>
    private async Task<(string File, long Rows)> WriteFileAsync(string query, CancellationToken stop)
    {
        _files.Add(backend.NewFile(".parquet"));
        var file = SqlText.Quoted(_files[^1]);
        var (_, rows, warnings) = await backend.WriteAsync(new($"COPY ({query}) TO {file}", []) { Moment = Moment }, stop);
        warnings.ToList().ForEach(warn);
        return (file, rows ?? 0);
    }

    /// <summary>Returns the names and types of a query's columns, as they are outside the block.</summary>
    public async Task<List<(string Name, string Type)>> DescribeAsync(string query, CancellationToken stop) =>
        (await AskAsync($"DESCRIBE {query}", stop)).ConvertAll(row => ($"{row[0]}", $"{row[1]}"));

    private async Task<List<object?[]>> AskAsync(string query, CancellationToken stop)
    {
        await using var arrow = (await backend.QueryAsync(new(query, []) { Moment = Staged is null ? null : Moment }, stop)).Arrow;
        return [.. ResultSet.Read(arrow).Rows];
    }
}
