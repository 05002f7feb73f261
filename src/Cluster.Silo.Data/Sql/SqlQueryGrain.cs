using Cluster.Formats;
using Cluster.Silo.Compute;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Stores;
using Cluster.Sql;

namespace Cluster.Silo.Sql;

/// <summary>Runs a client's queries on this silo, each for as long as the client polls for its result.</summary>
[GrainType("sqlquery")]
internal sealed class SqlQueryGrain(QueryRunner runner, TableListing tables, TimeProvider time) : Grain, ISqlQueryGrain, IDisposable
{
    /// <summary>How long a result is kept, so that later or retried calls do not restart the query.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(3);

    /// <summary>The maximum bytes of a result per message.</summary>
    private const int PieceBytes = 16 << 20;

    private AttendedWork<SqlAnswer>? _query;
    private long _number;
    private IGrainTimer? _forgetting;

    public async Task<SqlAnswer?> RunAsync(SqlQuestion question, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (question.Number < _number)
            return null;

        if (question.Number > _number)
        {
            Forget();
            _number = question.Number;
        }

        var query = _query ??= new AttendedWork<SqlAnswer>(stop => AnswerAsync(question, stop), time);
        if (!await query.EndsWithinAsync(wait, cancellationToken) || query != _query)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }

        if (query.Result.IsCanceled)
        {
            // This silo is stopping, or the client stopped polling. The next call restarts the query on a running silo.
            DeactivateOnIdle();
            return null;
        }

        RememberForNow();
        var answer = await query.Result;
        return answer.Table is { Length: > PieceBytes } table
            ? answer with { Table = table[..PieceBytes], Bytes = table.Length }
            : answer;
    }

    public async Task<byte[]?> ReadAsync(long number, int from, CancellationToken cancellationToken)
    {
        if (number != _number || _query?.Result is not { IsCompletedSuccessfully: true } result || (await result).Table is not { } table)
            return null;

        RememberForNow();
        return table[from..Math.Min(table.Length, from + PieceBytes)];
    }

    public Task CancelAsync(CancellationToken cancellationToken)
    {
        _query?.Dispose();
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    /// <summary>Cancels the query when the grain is deactivated.</summary>
    public void Dispose() => _query?.Dispose();

    private async Task<SqlAnswer> AnswerAsync(SqlQuestion question, CancellationToken stop)
    {
        try
        {
            question = await tables.ExpandAsync(question, stop);
        }
        catch (Exception e) when (e is SqlFailedException or TableException or StoreException)
        {
            return new SqlAnswer(null, e.Message);
        }

        return await runner.RunAsync(question, stop);
    }

    private void Forget()
    {
        _query?.Dispose();
        _query = null;
    }

    private void RememberForNow()
    {
        _forgetting ??= this.RegisterGrainTimer(_ =>
        {
            // The next query may have begun meanwhile.
            if (_query is { Result.IsCompleted: true })
                Forget();

            return Task.CompletedTask;
        }, Remembered, Timeout.InfiniteTimeSpan);
        _forgetting.Change(Remembered, Timeout.InfiniteTimeSpan);
    }
}
