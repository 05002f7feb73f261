using System.Runtime.ExceptionServices;
using Orleans.Runtime;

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
/// </summary>
public sealed class ClusterSql
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(250);

    /// <summary>How long silos may fail to answer before the query does: longer than the others need to declare a silo dead.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly IGrainFactory _grains;
    private long _queries;

    /// <summary>
    /// The grain of the last query, while no query uses it. Its silo has a worker that is warm and may have copies of the files. Queries
    /// that run meanwhile get new grains, on any silo.
    /// </summary>
    private ISqlQueryGrain? _idle;

    internal ClusterSql(IGrainFactory grains) => _grains = grains;

    /// <summary>
    /// Runs a query and maps each row to a <typeparamref name="T"/>. For a record or class, constructor parameters and properties are
    /// matched to columns by name, ignoring case and underscores. A tuple takes the columns in order. The type can also be
    /// <c>Dictionary&lt;string, object?&gt;</c> or, for a single column, a scalar such as <c>long</c> or <c>string</c>.
    /// </summary>
    /// <param name="query">An interpolated string. See <see cref="SqlQuery"/>.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    /// <exception cref="SqlFailedException">
    /// The query was rejected or failed, or a row cannot be converted to <typeparamref name="T"/>. The message gives the cause and
    /// location.
    /// </exception>
    public async Task<IReadOnlyList<T>> QueryAsync<T>(SqlQuery query, CancellationToken cancellationToken = default)
    {
        var table = await QueryAsync(query, cancellationToken).ConfigureAwait(false);
        return RowMapper<T>.Map(table);
    }

    /// <summary>Runs a query whose columns are not known in advance.</summary>
    /// <param name="query">An interpolated string. See <see cref="SqlQuery"/>.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    /// <exception cref="SqlFailedException">The query was rejected or failed. The message gives the cause and location.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<SqlTable> QueryAsync(SqlQuery query, CancellationToken cancellationToken = default)
    {
        var (table, answer) = await RunAsync(query, asArrow: false, cancellationToken).ConfigureAwait(false);
        var result = SqlTable.Read(table, answer.Silo, answer.Duration, answer.Plan);
        result.Warnings = answer.Warnings ?? [];
        return result;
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
        var (table, answer) = await RunAsync(query, asArrow: true, cancellationToken).ConfigureAwait(false);
        return new SqlArrowTable(table, answer.Silo, answer.Duration, answer.Plan) { Warnings = answer.Warnings ?? [] };
    }

    private async Task<(byte[] Table, SqlAnswer Answer)> RunAsync(SqlQuery query, bool asArrow, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query.MaxRows is { } rows)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(rows, nameof(query));
        }

        // The number is taken after the grain, so that it is above that of the grain's last query.
        var grain = Interlocked.Exchange(ref _idle, null) ?? _grains.GetGrain<ISqlQueryGrain>(Guid.NewGuid());
        var question = new SqlQuestion(
            query.Text, query.ParameterBytes(), query.Folder ?? Environment.CurrentDirectory, query.MaxRows ?? int.MaxValue,
            TakesPieces: true, asArrow, Interlocked.Increment(ref _queries));
        try
        {
            var answer = await AskAsync(grain, question, cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _idle, grain);
            return answer.Table is { } table ? (table, answer) : throw Failure(answer.Error, query.Text);
        }
        catch (OperationCanceledException cancelled) when (cancellationToken.IsCancellationRequested)
        {
            // A silo that is not reached stops the work by itself, since nobody asks for it any more.
            await grain.CancelAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ExceptionDispatchInfo.Throw(cancelled);
            throw;
        }
    }

    private static SqlFailedException Failure(string? error, string query)
    {
        error ??= "The silo gave neither a table nor a reason.";
        var place = MarkedPlace.Find(error, query);
        return new SqlFailedException(error) { Line = place?.Line, Column = place?.Column };
    }

    private static async Task<SqlAnswer> AskAsync(ISqlQueryGrain grain, SqlQuestion question, CancellationToken cancellationToken)
    {
        var answered = TimeProvider.System.GetTimestamp();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (await grain.RunAsync(question, Pace, cancellationToken).ConfigureAwait(false) is { } answer
                    && await WholeAsync(grain, question.Number, answer, cancellationToken).ConfigureAwait(false) is { } whole)
                {
                    return whole;
                }

                answered = TimeProvider.System.GetTimestamp();
            }
            catch (Exception e) when (e is TimeoutException or OrleansMessageRejectionException or OutcomeUnknownException
                && TimeProvider.System.GetElapsedTime(answered) < Patience)
            {
                // The silo is gone or not to be reached. The next call finds the query's new silo.
                await Task.Delay(Pace, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is TimeoutException or OrleansMessageRejectionException)
            {
                throw new ClusterUnreachableException(
                    $"No silo has answered the query for {Patience.TotalSeconds:0} s. Run it again when the cluster is healthy.", e);
            }
        }
    }

    /// <summary>Reads the rest of a large result; null when its silo is gone, and with it the result.</summary>
    private static async Task<SqlAnswer?> WholeAsync(
        ISqlQueryGrain grain, long number, SqlAnswer answer, CancellationToken cancellationToken)
    {
        if (answer.Table is not { } first || answer.Bytes <= first.Length)
        {
            return answer;
        }

        var table = new byte[answer.Bytes];
        first.CopyTo(table, 0);
        for (var read = first.Length; read < table.Length;)
        {
            if (await grain.ReadAsync(number, read, cancellationToken).ConfigureAwait(false) is not { } piece)
            {
                return null;
            }

            piece.CopyTo(table, read);
            read += piece.Length;
        }

        return answer with { Table = table };
    }
}
