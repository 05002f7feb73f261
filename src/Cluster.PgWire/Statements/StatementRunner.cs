using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>Runs the statements of one session on the cluster, one at a time, and cancels them on request.</summary>
internal sealed partial class StatementRunner(IPgBackend backend, Login login, Settings settings, Action<string> warn, TimeProvider time)
{
    private readonly Lock _gate = new();
    private CancellationTokenSource? _running;
    private volatile bool _isCanceled;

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

    /// <summary>Discards a cancellation that arrived while the session was idle.</summary>
    public void BeginRequest() => _isCanceled = false;

    public void ThrowIfCanceled()
    {
        if (_isCanceled)
            throw new PgException(SqlState.Canceled, "The statement was canceled.");
    }

    public Task<IReadOnlyList<PgColumn>> DescribeAsync(Statement statement, CancellationToken cancellationToken) =>
        RunAsync(stop => ColumnsAsync(statement, statement.Types.ConvertAll(Parameter.Example), stop), cancellationToken);

    public Task<ResultSet> QueryAsync(Statement statement, List<Parameter> values, CancellationToken cancellationToken) =>
        RunAsync(async stop =>
        {
            var typed = await UntypedParameters.ResolveAsync(statement, values, (probe, given) => ColumnsAsync(probe, given, stop));
            return await AskAsync(statement, typed, describes: false, stop);
        }, cancellationToken);

    /// <summary>Runs and commits a statement that writes, and returns its command tag.</summary>
    public Task<string> WriteAsync(Statement statement, List<Parameter> values, CancellationToken cancellationToken) =>
        RunAsync(async stop =>
        {
            var typed = await UntypedParameters.ResolveAsync(statement, values, describe: null);
            var sql = new BoundSql(CatalogQuery.Rewrite(statement) ?? statement.Text, typed);
            try
            {
                var (command, rows, warnings) = await LocateErrorAsync(backend.WriteAsync(sql, stop), sql, statement);
                warnings.ToList().ForEach(warn);
                return command switch
                {
                    "INSERT" => $"INSERT 0 {rows}",
                    "COPY" or "UPDATE" or "DELETE" or "MERGE" => $"{command} {rows}",
                    _ => command,
                };
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw new PgException(
                    SqlState.OutcomeUnknown, "The statement was interrupted, and may have committed. Check before you repeat it.");
            }
        }, cancellationToken);

    private async Task<IReadOnlyList<PgColumn>> ColumnsAsync(Statement statement, List<Parameter> values, CancellationToken stop)
    {
        // DuckDB cannot describe these without running them.
        var runs = statement.Keyword is "describe" or "desc" or "show" or "explain";
        var result = await AskAsync(statement, values, describes: !runs, stop);
        return runs ? result.Columns : [.. result.Rows.Select(row => PgColumn.OfResult((string)row[0]!, (string)row[1]!))];
    }

    private async Task<ResultSet> AskAsync(Statement statement, List<Parameter> values, bool describes, CancellationToken stop)
    {
        var catalog = CatalogQuery.Rewrite(statement);
        var (before, after) = statement.Keyword == "summarize" ? ("FROM (", ")") : ("", "");
        var sql = new BoundSql(catalog ?? statement.Text, values, describes ? $"DESCRIBE {before}" : before, after);
        if (catalog is not null)
            await CatalogData.AddAsync(sql, backend, login, settings, warn, stop);

        var (arrow, warnings) = await LocateErrorAsync(backend.QueryAsync(sql, stop), sql, catalog is null ? statement : null);
        warnings.Where(_ => !describes).ToList().ForEach(warn);
        return ResultSet.Read(arrow);
    }

    /// <summary>Replaces the excerpt of the edited text in an error by a position in the client's text.</summary>
    private static async Task<T> LocateErrorAsync<T>(Task<T> run, BoundSql sql, Statement? statement)
    {
        try
        {
            return await run;
        }
        catch (PgException e) when (e.Position is { } index)
        {
            throw new PgException(e.State, Excerpt().Replace(e.Message, ""), statement?.PositionOf(sql.OriginalIndex(index)));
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
            await backend.AuthorizeAsync(login.Password, login.Peer, stop.Token);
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
