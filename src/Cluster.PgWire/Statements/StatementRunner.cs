using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Cluster.PgWire;

/// <summary>Runs the statements of one session on the cluster, one at a time, and cancels them on request.</summary>
internal sealed partial class StatementRunner(IPgBackend backend, Login login, Settings settings, Action<string> warn, TimeProvider time)
{
    /// <summary>A request can have thousands of statements. Within one, the token is checked again after this time.</summary>
    private static readonly TimeSpan AuthorizedFor = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private CancellationTokenSource? _running;
    private volatile bool _isCanceled;
    private DateTimeOffset _requestedAt;
    private long? _authorizedAt;
    private RepeatedRow? _lastRow;

    /// <summary>Whether statements have PostgreSQL's meaning, and not DuckDB's.</summary>
    public bool IsPostgres { get; } = login.Startup.GetValueOrDefault("database") == Translator.Database;

    public Transaction Transaction { get; } = new(backend, settings, warn);

    public bool Writes(Statement statement) => backend.Writes(statement.Text);

    /// <summary>Cancels the client's current request. Any thread may call this.</summary>
    public void Cancel()
    {
        lock (_gate)
        {
            _isCanceled = true;
            _ = _running?.CancelAsync();
        }
    }

    /// <summary>Notes the time of a request, and discards a cancellation that arrived while the session was idle.</summary>
    public void BeginRequest() => (_isCanceled, _requestedAt, _authorizedAt) = (false, time.GetUtcNow(), null);

    /// <summary>As in PostgreSQL, a transaction has the time of the request in which it begins.</summary>
    public void BeginTransaction() => Transaction.Moment = IsPostgres ? new(_requestedAt, null, ReadsOnlyTables: false) : null;

    public void ThrowIfCanceled()
    {
        if (_isCanceled)
            throw new PgException(SqlState.Canceled, "The statement was canceled.");
    }

    /// <summary>Ends the session if its token has expired, so that a pool opens a connection with a fresh one.</summary>
    public async Task AuthorizeAsync(CancellationToken cancellationToken)
    {
        if (_authorizedAt is { } at && time.GetElapsedTime(at) < AuthorizedFor)
            return;

        try
        {
            await backend.AuthorizeAsync(login.Password, login.Peer, cancellationToken);
            _authorizedAt = time.GetTimestamp();
        }
        catch (PgException e)
        {
            throw e.AsFatal();
        }
    }

    /// <summary>Gives a statement's untyped parameters the types of their places.</summary>
    public Task InferTypesAsync(Statement statement, CancellationToken cancellationToken) =>
        IsPostgres && statement.Types.Contains(null) && statement.Keyword is not ("declare" or "copy")
            ? RunAsync(stop => TranslateAsync(statement, null, stop), cancellationToken)
            : Task.CompletedTask;

    /// <summary>
    /// Finds the types of untyped parameters that were sent as binary, as node-postgres sends a Buffer. In DuckDB's SQL they are text,
    /// unless that would change their bytes and PostgreSQL's rules make them <c>bytea</c>.
    /// </summary>
    public async Task InferBinaryTypesAsync(Statement statement, Dictionary<int, ReadOnlyMemory<byte>> values, CancellationToken stop)
    {
        await InferTypesAsync(statement, stop);
        var doubtful = values.Where(one => !Ascii.IsValid(one.Value.Span) || one.Value.Span.ContainsAny((byte)0, (byte)'\\'));
        if (IsPostgres || statement.HasReportedTypes || !doubtful.Any())
            return;

        var probe = statement.Part(statement.Text);
        try
        {
            await RunAsync(token => TranslateAsync(probe, null, token, always: true), stop);
        }
        catch (PgException e) when (!e.IsFatal && e.State != SqlState.Canceled)
        {
            // The statement is not in PostgreSQL's SQL, so the types stay unknown. Running it reports any other error.
        }

        foreach (var (index, value) in doubtful)
        {
            // As text for a BLOB, \x41 would become one byte.
            if (probe.Types[index] is null && (!Utf8.IsValid(value.Span) || value.Span.IndexOf(@"\x"u8) >= 0))
                throw new PgException(SqlState.UnclearType, $"Parameter {index + 1} has no type. Add ::bytea or ::text after it.");

            statement.Types[index] = probe.Types[index] is { Name: "bytea" } bytes ? bytes : null;
        }
    }

    public Task<IReadOnlyList<PgColumn>> DescribeAsync(Statement statement, CancellationToken cancellationToken) => RunAsync(
        async stop => (await TranslateAsync(statement, null, stop))?.Columns
            ?? await ColumnsAsync(statement, statement.Types.ConvertAll(Parameter.Example), stop),
        cancellationToken);

    public Task<List<Term>> DescribeTableAsync(string table, CancellationToken cancellationToken) => RunAsync(
        async stop => (await LookUpAsync(table, withSourceTypes: false, stop))
            .ConvertAll(column => Translator.Stored(table, column.Name, column.Type)),
        cancellationToken);

    public Task<ResultSet> QueryAsync(Statement statement, List<Parameter> values, CancellationToken cancellationToken) =>
        RunAsync(async stop =>
        {
            if (await TranslateAsync(statement, values, stop) is { } translation)
            {
                var sql = await Transaction.ReadAsync(translation.Sql, stop);
                return await SendAsync(new(sql, []), null, warns: true, stop, translation.Columns);
            }

            await Transaction.CheckUntranslatedAsync(statement, stop);
            return await AskAsync(statement, await TypeAsync(statement, values, stop), describes: false, stop);
        }, cancellationToken);

    /// <summary>Commits a statement that writes, or stages it in a transaction block. Returns its command tag.</summary>
    public Task<string> WriteAsync(Statement statement, List<Parameter> values, CancellationToken cancellationToken) =>
        RunAsync(async stop =>
        {
            if (_lastRow is { } row && row.Text == statement.Text && Transaction.TakesRowsOf(row.Columns))
                return $"INSERT 0 {await LocateErrorAsync(AddAsync(row), null, null)}";

            var translation = await TranslateAsync(statement, values, stop);
            var sql = translation is null
                ? new BoundSql(CatalogQuery.Rewrite(statement) ?? statement.Text, await TypeAsync(statement, values, stop))
                : new(translation.Sql, []);
            var result = await ApplyAsync(sql, translation is null ? statement : null, stop);
            _lastRow = translation?.Row is { } staged ? staged with { Text = statement.Text, Columns = Transaction.Staged?.Columns } : null;
            return result switch
            {
                ("INSERT", var rows) => $"INSERT 0 {rows}",
                (("COPY" or "UPDATE" or "DELETE" or "MERGE") and var command, var rows) => $"{command} {rows}",
                ("CREATE TABLE", var rows) when Tokens.Of(statement.Text).Any(token => token.Text == "as") =>
                    rows is null ? "CREATE TABLE AS" : $"SELECT {rows}",
                var (command, _) => command,
            };

            Task<long> AddAsync(RepeatedRow next) =>
                Transaction.AddValuesAsync([LocalTimes.Within(settings.Zone, () => next.Convert(statement.Types, values))], stop);
        }, cancellationToken);

    /// <summary>Inserts the rows of a COPY, and returns their number.</summary>
    public Task<long?> LoadAsync(CopyLoad load, CancellationToken cancellationToken) => RunAsync(
        async stop =>
        {
            load.Convert(stop);
            return (await backend.WithFileAsync(load.Rows, path => ApplyAsync(new(Insert(path), []), null, stop), stop)).Rows;

            string Insert(string path) => LocalTimes.Within(settings.Zone, () => load.Insert(path));
        },
        cancellationToken);

    /// <summary>Checks the rows that the block has inserted, so that an error in them arrives on the right side of a savepoint.</summary>
    public Task FlushAsync(CancellationToken cancellationToken) => Transaction.Staged is not { Values.IsEmpty: false }
        ? Task.CompletedTask
        : RunAsync(stop => LocateErrorAsync(Transaction.FlushAsync(stop), null, null), cancellationToken);

    /// <summary>Commits the writes of the transaction block, if it has any.</summary>
    public Task CommitBlockAsync(CancellationToken cancellationToken) => Transaction.Staged?.Commit is { } sql
        ? RunAsync(stop => CommitAsync(new(sql, []), null, stop), cancellationToken)
        : Task.CompletedTask;

    private Task<(string Command, long? Rows)> ApplyAsync(BoundSql sql, Statement? statement, CancellationToken stop) =>
        Transaction.StagesWrites ? LocateErrorAsync(Transaction.StageAsync(sql.Text, stop), sql, null) : CommitAsync(sql, statement, stop);

    private async Task<(string Command, long? Rows)> CommitAsync(BoundSql sql, Statement? statement, CancellationToken stop)
    {
        try
        {
            sql.Moment = Transaction.Moment;
            var (command, rows, warnings) = await LocateErrorAsync(backend.WriteAsync(sql, stop), sql, statement);
            warnings.ToList().ForEach(warn);
            return (command, rows);
        }
        catch (OperationCanceledException)
        {
            throw new PgException(
                SqlState.OutcomeUnknown, "The statement was interrupted, and may have committed. Check before you repeat it.");
        }
    }

    /// <summary>Returns null for a statement that runs in DuckDB's SQL, or as a query of the catalog.</summary>
    private async Task<Translation?> TranslateAsync(
        Statement statement, List<Parameter>? values, CancellationToken stop, bool always = false)
    {
        Transaction.CheckCanRun();
        var sources = Transaction.KnownSources();
        var known = sources.Count;
        var views = new Dictionary<string, string>();
        while (IsPostgres || always)
        {
            var translator = new Translator(statement, values, sources, views, login);
            try
            {
                var translation = LocalTimes.Within(settings.Zone, translator.Translate);
                statement.Types.Clear();
                statement.Types.AddRange(translator.Types);
                if (translation is null)
                    statement.Declare([]);

                if (values is not null && translator.Dropped is { } dropped)
                    Translator.ThrowIfViewsUse(dropped, await backend.ListTablesAsync(withColumns: false, stop));

                return translation is null || translator.IsCreatingView ? translation : WithFixedTimes(translation);
            }
            catch (PgException) when (translator.Missing is { } source)
            {
                await AddAsync(source);
            }
            catch (PgException e) when (sources.Count == known && e.State is not ['2', '2', ..] && CatalogQuery.Applies(statement))
            {
                statement.Declare([]);
                break;
            }
            catch (PgException e) when (Absent.Explain(statement, e) is { } better)
            {
                throw better;
            }
        }

        return null;

        async Task AddAsync(string source)
        {
            try
            {
                sources[source] = await LookUpAsync(source, withSourceTypes: true, stop);
            }
            catch (PgException e)
                when (e.Message.Contains(Shared.TypeNote.Outdated, StringComparison.Ordinal) && !views.ContainsKey(source))
            {
                var definition = await SendAsync(new($"SHOW CREATE VIEW {source}", []), null, warns: false, stop);
                views[source] = Translator.OwnTextIn($"{definition.Rows.First()[0]}") ?? throw new PgException(e.State, e.Message);
            }
        }
    }

    private Translation WithFixedTimes(Translation translation)
    {
        var sql = FixedClock.Replace(translation.Sql, "now", Transaction.Moment?.Now ?? _requestedAt);
        return translation with { Sql = FixedClock.Replace(sql, "get_current_timestamp", _requestedAt) };
    }

    private async Task<List<(string Name, string Type)>> LookUpAsync(string source, bool withSourceTypes, CancellationToken stop)
    {
        if (Transaction.ColumnsOf(source) is { } staged)
            return staged;

        var isName = SqlText.Identifier(SqlToken.Unquoted(source)) == source;
        if (isName && await backend.ColumnsOfTableAsync(SqlToken.Unquoted(source), withSourceTypes, stop) is [_, ..] stored)
            return stored;

        var query = $"FROM {source}{(withSourceTypes ? SourceType.Request : "")}";
        return await LocateErrorAsync(Transaction.DescribeAsync(query, stop), null, null);
    }

    /// <summary>Prepares parameters for DuckDB's SQL. Some may have got a type since they were bound.</summary>
    private Task<List<Parameter>> TypeAsync(Statement statement, List<Parameter> values, CancellationToken stop) =>
        UntypedParameters.ResolveAsync(
            statement, [.. values.Select((value, i) => value.Type is null ? Parameter.Of(i, statement.Types[i], value.Text) : value)],
            Writes(statement), (probe, given) => ColumnsAsync(probe, given, stop));

    private async Task<IReadOnlyList<PgColumn>> ColumnsAsync(Statement statement, List<Parameter> values, CancellationToken stop)
    {
        // DuckDB cannot describe these without running them.
        var runs = statement.Keyword is "describe" or "desc" or "show" or "explain";
        var result = await AskAsync(statement, values, describes: !runs, stop);
        return runs ? result.Columns : CatalogQuery.Adapt(
            statement, [.. result.Rows.Select(row => PgColumn.OfResult((string)row[0]!, (string)row[1]!))], IsPostgres);
    }

    private async Task<ResultSet> AskAsync(Statement statement, List<Parameter> values, bool describes, CancellationToken stop)
    {
        var catalog = CatalogQuery.Rewrite(statement, IsPostgres);
        var (before, after) = statement.Keyword == "summarize" ? ("FROM (", ")") : ("", "");
        var sql = new BoundSql(catalog ?? statement.Text, values, describes ? $"DESCRIBE {before}" : before, after);
        if (catalog is not null)
            await CatalogData.AddAsync(sql, Transaction, login, settings, warn, stop);

        var result = await SendAsync(sql, catalog is null ? statement : null, warns: !describes, stop);
        return result with { Columns = CatalogQuery.Adapt(statement, result.Columns, IsPostgres) };
    }

    private async Task<ResultSet> SendAsync(
        BoundSql sql, Statement? statement, bool warns, CancellationToken stop, IReadOnlyList<PgColumn>? columns = null)
    {
        sql.Moment = Transaction.Moment;
        var (arrow, warnings) = await LocateErrorAsync(backend.QueryAsync(sql, stop), sql, statement);
        warnings.Where(_ => warns).ToList().ForEach(warn);
        try
        {
            var result = columns is null ? ResultSet.Read(arrow) : ResultSet.Read(arrow).As(columns);
            return settings.Zone?.Show(result) ?? result;
        }
        catch (PgException)
        {
            await arrow.DisposeAsync();
            throw;
        }
    }

    /// <summary>Replaces the excerpt of the edited text in an error by a position in the client's text.</summary>
    private static async Task<T> LocateErrorAsync<T>(Task<T> run, BoundSql? sql, Statement? statement)
    {
        try
        {
            return await run;
        }
        catch (PgException e) when (e.Position is { } index)
        {
            throw new PgException(e.State, Excerpt().Replace(e.Message, ""), statement?.PositionOf(sql!.OriginalIndex(index)));
        }
    }

    private async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> run, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(settings.StatementTimeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        lock (_gate)
        {
            ThrowIfCanceled();
            _running = stop;
        }

        try
        {
            await AuthorizeAsync(stop.Token);
            return await run(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            ThrowIfCanceled();
            throw new PgException(SqlState.Canceled, "The statement was canceled because it ran longer than statement_timeout.");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // The server would mistake these exceptions for a client disconnect, and report nothing.
            throw new InvalidOperationException("A statement failed unexpectedly.", e);
        }
        finally
        {
            lock (_gate)
                _running = null;
        }
    }

    [GeneratedRegex(@"\n{1,2}LINE \d+: .*\n *\^")]
    private static partial Regex Excerpt();
}
