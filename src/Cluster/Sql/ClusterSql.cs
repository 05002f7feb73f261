using System.Runtime.ExceptionServices;
using Cluster.Client;
using Cluster.Shared;

namespace Cluster.Sql;

/// <summary>
/// Runs SQL queries over CSV, JSON, Parquet and Excel files that the silos can read. A table can be a file, a folder or a glob.
/// <code>
/// record City(string Name, long Sales);
/// var top = await cluster.Sql.QueryAsync&lt;City&gt;(
///     $"SELECT city AS name, count(*) AS sales FROM '/data/sales/*.csv' WHERE price &gt; {minimum} GROUP BY city");
/// </code>
/// A query over large files is split across silos if that is certain to give the same result; otherwise, one silo runs it.
/// <see cref="SqlTable.Plan"/> reports the choice and the reason. Queries are read-only, so when a silo dies, other silos redo its work.
/// Only <see cref="ExecuteAsync"/> runs statements that write.
/// </summary>
public sealed class ClusterSql
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(4);

    /// <summary>How long a query retries without a response. It exceeds the time that the cluster needs to declare a silo dead.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(30);

    private readonly IGrainFactory _grains;
    private long _queries;

    /// <summary>
    /// The previous query's grain, while it is idle. Its silo has a warm worker and may have cached the files. Concurrent queries get new
    /// grains, on any silo.
    /// </summary>
    private ISqlQueryGrain? _idle;

    /// <summary>The previous write statement's grain, while it is idle.</summary>
    private ISqlStatementGrain? _idleWriter;

    internal ClusterSql(IGrainFactory grains) => _grains = grains;

    /// <summary>
    /// Runs a query and maps each row to a <typeparamref name="T"/>. For a record or class, constructor parameters and properties are
    /// matched to columns by name, ignoring case and underscores. A tuple takes the columns in order. The type can also be
    /// <c>Dictionary&lt;string, object?&gt;</c> or, for a single column, a scalar such as <c>long</c> or <c>string</c>.
    /// <see cref="SqlTable.Warnings"/> go to stderr.
    /// </summary>
    /// <param name="query">An interpolated string. See <see cref="SqlQuery"/>.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    /// <exception cref="SqlFailedException">
    /// The query was rejected or failed, or a row cannot be converted to <typeparamref name="T"/>. The message gives the cause and
    /// location.
    /// </exception>
    public async Task<IReadOnlyList<T>> QueryAsync<T>(SqlQuery query, CancellationToken cancellationToken = default)
    {
        var (table, answer) = await RunAsync(query, asArrow: false, RowMapper<T>.DecimalColumns, cancellationToken).ConfigureAwait(false);
        UnreturnedWarnings.Write(answer.Warnings ?? []);
        return RowMapper<T>.Map(SqlTable.Read(table));
    }

    /// <summary>Runs a query whose columns are not known in advance.</summary>
    /// <param name="query">An interpolated string. See <see cref="SqlQuery"/>.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    /// <exception cref="SqlFailedException">The query was rejected or failed. The message gives the cause and location.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<SqlTable> QueryAsync(SqlQuery query, CancellationToken cancellationToken = default)
    {
        var (table, answer) = await RunAsync(query, asArrow: false, decimals: null, cancellationToken).ConfigureAwait(false);
        return SqlTable.Read(table, answer);
    }

    /// <summary>
    /// Runs a query and returns the result in Apache Arrow format, for columnar consumers such as statistics and machine learning
    /// libraries.
    /// </summary>
    /// <param name="query">An interpolated string. See <see cref="SqlQuery"/>.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    /// <exception cref="SqlFailedException">The query was rejected or failed. The message gives the cause and location.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<SqlArrowTable> QueryArrowAsync(SqlQuery query, CancellationToken cancellationToken = default)
    {
        var (table, answer) = await RunAsync(query, asArrow: true, decimals: null, cancellationToken).ConfigureAwait(false);
        return new SqlArrowTable(table, answer.Silo, answer.Duration, answer.Plan!) { Warnings = answer.Warnings ?? [] };
    }

    /// <summary>
    /// Like <see cref="QueryArrowAsync"/>, but keeps a result above 1 MiB in a temporary file instead of memory. Disposing the stream
    /// deletes the file.
    /// </summary>
    /// <inheritdoc cref="QueryArrowAsync"/>
    public async Task<(Stream Content, IReadOnlyList<string> Warnings)> OpenArrowAsync(
        SqlQuery query, CancellationToken cancellationToken = default)
    {
        var file = new Lazy<Stream>(ScratchFile.Create);
        try
        {
            var (table, answer) = await RunAsync(query, asArrow: true, decimals: null, cancellationToken, file).ConfigureAwait(false);
            var content = file.IsValueCreated ? file.Value : new MemoryStream(table);

            // The last byte is not part of Arrow's format.
            content.SetLength(content.Length - 1);
            content.Position = 0;
            return (content, answer.Warnings ?? []);
        }
        catch when (file.IsValueCreated)
        {
            await file.Value.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Runs a statement that writes, such as <c>CREATE TABLE</c>, <c>INSERT</c>, <c>UPDATE</c>, <c>DELETE</c>, <c>MERGE</c> or
    /// <c>COPY ... TO</c>. The statement takes effect once, even if its silo dies and another one repeats it.
    /// </summary>
    /// <param name="statement">An interpolated string. See <see cref="SqlQuery"/>. <see cref="SqlQuery.MaxRows"/> does not apply.</param>
    /// <param name="cancellationToken">Cancels the statement, which then changes no rows, unless its commit has begun.</param>
    /// <exception cref="SqlFailedException">The statement was rejected or failed, and changed no rows.</exception>
    /// <exception cref="AccessDeniedException">The silos' access rules do not let this program write there.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds. The statement changed no rows.</exception>
    /// <exception cref="OutcomeUnknownException">The commit was interrupted or canceled, and may have taken effect.</exception>
    public async Task<SqlStatementResult> ExecuteAsync(SqlQuery statement, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSql));
        ArgumentNullException.ThrowIfNull(statement);
        return (await WriteAsync(statement, StatementPurpose.Execute, null, cancellationToken).ConfigureAwait(false)).End.Result!;
    }

    /// <summary>Runs a statement under an ID, for a caller that may crash and run it again.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="id">The same for each call. Tables and the catalog apply it once.</param>
    /// <param name="beforeCommit">Runs before a commit, and may throw to prevent it. Gets whether a repeat would be recognized.</param>
    /// <param name="cancellationToken">Stops the polling, after which the silo drops the attempt.</param>
    internal async Task<SqlStatementResult> ExecuteOnceAsync(
        SqlQuery statement, Guid id, Func<bool, Task> beforeCommit, CancellationToken cancellationToken)
    {
        var grain = _grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid());
        var order = new StatementOrder(id, Question(statement), StatementPurpose.Execute);
        var end = await StatementCall
            .RunAsync((next, wait) => grain.RunAsync(next, wait, cancellationToken), order, cancellationToken, beforeCommit)
            .ConfigureAwait(false);
        return end.Result ?? throw Failure(end.Error, statement.Text, end.IsTransient);
    }

    /// <inheritdoc cref="ISqlQueryGrain.ColumnsOfTableAsync"/>
    internal async Task<List<(string Name, string Type)>> ColumnsOfTableAsync(
        string name, bool withSourceTypes, CancellationToken cancellationToken)
    {
        var grain = Volatile.Read(ref _idle) ?? _grains.GetGrain<ISqlQueryGrain>(Guid.Empty);
        var columns = await PollAsync(
            async _ => await grain.ColumnsOfTableAsync(name, withSourceTypes, cancellationToken).ConfigureAwait(false), cancellationToken)
            .ConfigureAwait(false);
        return [.. columns.Select(column => (column.Name, column.Type))];
    }

    /// <summary>Writes a query's result, of any size, to a temporary file that all silos can read.</summary>
    internal Task<ExportedRows> ExportAsync(SqlQuery query, CancellationToken cancellationToken) =>
        ExportAsync(query, repeatable: false, cancellationToken);

    /// <summary>Exports a result. If <paramref name="repeatable"/>, rows are sorted by all columns unless the query sorts them.</summary>
    internal Task<ExportedRows> ExportAsync(SqlQuery query, bool repeatable, CancellationToken cancellationToken) =>
        ExportAsync(query, repeatable, decimals: null, cancellationToken);

    /// <summary>Exports a result with the given <see cref="SqlQuestion.DecimalColumns"/>.</summary>
    internal async Task<ExportedRows> ExportAsync(SqlQuery query, bool repeatable, string[]? decimals, CancellationToken cancellationToken)
    {
        CheckQuery(query);
        if (query.MaxRows is not null)
            throw new ArgumentException("MaxRows does not apply to a query that is a source. Use LIMIT in the query.", nameof(query));

        var purpose = repeatable ? StatementPurpose.ExportRepeatably : StatementPurpose.Export;
        var (grain, end) = await WriteAsync(query, purpose, decimals, cancellationToken).ConfigureAwait(false);
        return new ExportedRows(grain, end.Attempt, end.Result!);
    }

    private async Task<(ISqlStatementGrain Grain, StatementProgress End)> WriteAsync(
        SqlQuery statement, StatementPurpose purpose, string[]? decimals, CancellationToken cancellationToken)
    {
        var grain = Interlocked.Exchange(ref _idleWriter, null) ?? _grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid());
        var question = Question(statement) with { MaxRows = int.MaxValue, DecimalColumns = decimals };
        var order = new StatementOrder(Guid.NewGuid(), question, purpose);
        try
        {
            var end = await StatementCall.RunAsync((next, wait) => grain.RunAsync(next, wait, cancellationToken), order, cancellationToken)
                .ConfigureAwait(false);
            Volatile.Write(ref _idleWriter, grain);
            return end.Result is null ? throw Failure(end.Error, statement.Text, end.IsTransient) : (grain, end);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // An unreachable silo stops the attempt by itself, and cannot commit without a permit.
            await grain.CancelAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Rejects a statement that writes. The silos also reject it, but with a less helpful message.</summary>
    private static void CheckQuery(SqlQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query.Writes)
            throw new SqlFailedException("Only queries are answered here. Run a statement that writes with Sql.ExecuteAsync.");
    }

    private SqlQuestion Question(SqlQuery query) => new(
        query.Text, query.ParameterBytes(), query.Folder ?? Environment.CurrentDirectory, query.MaxRows ?? int.MaxValue,
        Number: Interlocked.Increment(ref _queries))
    {
        Moment = query.Moment,
    };

    private async Task<(byte[] Table, SqlAnswer Answer)> RunAsync(
        SqlQuery query, bool asArrow, string[]? decimals, CancellationToken cancellationToken, Lazy<Stream>? file = null)
    {
        CheckQuery(query);
        if (query.MaxRows is { } rows)
            ArgumentOutOfRangeException.ThrowIfNegative(rows, nameof(query));

        // Take the grain before the sequence number, so that the number exceeds that of the grain's previous query.
        var grain = Interlocked.Exchange(ref _idle, null) ?? _grains.GetGrain<ISqlQueryGrain>(Guid.NewGuid());
        var question = Question(query) with { AsArrow = asArrow, DecimalColumns = decimals };
        try
        {
            var answer = await AskAsync(grain, question, file, cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _idle, grain);
            return answer.Table is { } table ? (table, answer) : throw Failure(answer.Error, query.Text);
        }
        catch (OperationCanceledException cancelled) when (cancellationToken.IsCancellationRequested)
        {
            // An unreachable silo stops the query by itself once the client stops polling.
            await grain.CancelAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ExceptionDispatchInfo.Throw(cancelled);
            throw;
        }
    }

    private static SqlFailedException Failure(string? error, string query, bool isTransient = false)
    {
        error ??= "The silo returned neither a result nor an error.";
        var place = MarkedPlace.Find(error, query);
        return new SqlFailedException(error) { Line = place?.Line, Column = place?.Column, IsTransient = isTransient };
    }

    private static Task<SqlAnswer> AskAsync(
        ISqlQueryGrain grain, SqlQuestion question, Lazy<Stream>? file, CancellationToken cancellationToken) => PollAsync(
        async wait => await grain.RunAsync(question, wait, cancellationToken).ConfigureAwait(false) is { } answer
            ? await WholeAsync(grain, question.Number, answer, file, cancellationToken).ConfigureAwait(false)
            : null,
        cancellationToken);

    /// <summary>Long-polls a silo until the call returns a result.</summary>
    internal static async Task<T> PollAsync<T>(Func<TimeSpan, Task<T?>> ask, CancellationToken cancellationToken)
        where T : class
    {
        var answered = TimeProvider.System.GetTimestamp();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (await ask(PollInterval).ConfigureAwait(false) is { } answer)
                    return answer;

                answered = TimeProvider.System.GetTimestamp();
            }
            catch (Exception e) when ((e is TimeoutException or OutcomeUnknownException || FailoverFilter.IsTransport(e))
                && TimeProvider.System.GetElapsedTime(answered) < RetryTimeout)
            {
                // The silo is dead or unreachable. The next call finds the query's new silo.
                await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is TimeoutException || FailoverFilter.IsTransport(e))
            {
                throw new ClusterUnreachableException(
                    $"No silo has answered the query for {RetryTimeout.TotalSeconds:0} s. Run it again when the cluster is healthy.", e);
            }
        }
    }

    /// <summary>Reads the rest of a large result, into the file if there is one. Returns null if it was lost with its silo.</summary>
    private static async Task<SqlAnswer?> WholeAsync(
        ISqlQueryGrain grain, long number, SqlAnswer answer, Lazy<Stream>? file, CancellationToken cancellationToken)
    {
        if (answer.Table is not { } first)
            return answer;

        var staysInMemory = file is null || (Math.Max(answer.Bytes, first.Length) <= 1 << 20 && !file.IsValueCreated);
        if (answer.Bytes <= first.Length && staysInMemory)
            return answer;

        file = staysInMemory ? null : file;
        var table = new byte[file is null ? answer.Bytes : 0];
        var target = file?.Value ?? new MemoryStream(table);
        target.SetLength(0);
        await target.WriteAsync(first, cancellationToken).ConfigureAwait(false);
        while (target.Position < answer.Bytes)
        {
            var piece = await ReadAsync(grain, number, (int)target.Position, answer.Bytes, cancellationToken).ConfigureAwait(false);
            if (piece is null)
                return null;

            await target.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
        }

        return answer with { Table = table };
    }

    /// <summary>Reads a piece. While it waits for its turn, it calls the silo, which would otherwise discard the result.</summary>
    private static async Task<byte[]?> ReadAsync(ISqlQueryGrain grain, long number, int from, int end, CancellationToken cancellationToken)
    {
        var reading = BulkTransfers.RunAsync(end - from, () => grain.ReadAsync(number, from, cancellationToken), cancellationToken);
        while (true)
        {
            await ((Task)reading).WaitAsync(KeepAliveInterval, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reading.IsCompleted)
                return await reading.ConfigureAwait(false);

            OwnCalls.Forget(grain.ReadAsync(number, end, cancellationToken));
        }
    }
}
