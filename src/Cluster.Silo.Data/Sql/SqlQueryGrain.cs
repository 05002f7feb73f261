using Cluster.Client;
using Cluster.Formats;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Stores;
using Cluster.Sql;

namespace Cluster.Silo.Sql;

/// <summary>Runs a client's queries on this silo, each for as long as the client polls for its result.</summary>
[GrainType("sqlquery")]
internal sealed class SqlQueryGrain(QueryRunner runner, TableListing tables, BlockStore blocks, TimeProvider time)
    : Grain, ISqlQueryGrain, IDisposable
{
    /// <summary>How long a result is kept, so that later or retried calls do not restart the query.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(3);

    /// <summary>The maximum bytes of a result per message.</summary>
    private const int PieceBytes = 4 << 20;

    /// <summary>The first piece is small, because it is sent whenever the query ends. A client takes turns for the others.</summary>
    private const int FirstBytes = BulkTransfers.SmallBytes;

    private AttendedWork<Result>? _query;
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

        var query = _query ??= new AttendedWork<Result>(async stop => Keep(await AnswerAsync(question, stop), stop), time);
        RememberFor(AttendedWork<Result>.Abandoned);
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

        var first = (await query.Result).First;
        RememberFor(first.Bytes > 0 ? AttendedWork<Result>.Abandoned : Remembered);
        return first;
    }

    public async Task<byte[]?> ReadAsync(long number, int from, CancellationToken cancellationToken)
    {
        if (number != _number || _query is not { Result.IsCompletedSuccessfully: true } query)
            return null;

        var (first, rest) = await query.Result;
        var isLastPiece = first.Bytes - from is > 0 and <= PieceBytes;
        RememberFor(isLastPiece ? Remembered : AttendedWork<Result>.Abandoned);
        await query.EndsWithinAsync(TimeSpan.Zero, cancellationToken);
        try
        {
            return from == first.Bytes ? [] : await rest!.ReadAsync(0, (from - FirstBytes) / PieceBytes, cancellationToken);
        }
        catch (ObjectDisposedException)
        {
            // The client was silent for too long. Its next call restarts the query.
            Forget();
            return null;
        }
    }

    public Task<SqlTableColumn[]> ColumnsOfTableAsync(string name, bool withSourceTypes, CancellationToken cancellationToken) =>
        tables.ColumnsOfAsync(name, withSourceTypes, cancellationToken);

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

    /// <summary>Keeps a large result within the silo's budget, and the rest on disk, because many clients may be reading theirs.</summary>
    private Result Keep(SqlAnswer answer, CancellationToken forgotten)
    {
        if (answer.Table is not { Length: > FirstBytes } table)
            return new(answer, null);

        var rest = blocks.Create(segments: 1);
        try
        {
            for (var from = FirstBytes; from < table.Length; from += PieceBytes)
                rest.Append(0, table.AsSpan(from, Math.Min(PieceBytes, table.Length - from)));
        }
        catch (IOException e)
        {
            rest.Dispose();
            var error = $"The result has {table.Length >> 20:N0} MiB, and the work folder of {answer.Silo} cannot take it. {e.Message}";
            return new(new(null, error), null);
        }

        forgotten.Register(rest.Dispose);
        return new(answer with { Table = table[..FirstBytes], Bytes = table.Length }, rest);
    }

    private void Forget()
    {
        _query?.Dispose();
        _query = null;
    }

    private void RememberFor(TimeSpan duration)
    {
        _forgetting ??= this.RegisterGrainTimer(_ =>
        {
            // The next query may have begun meanwhile.
            if (_query is { Result.IsCompleted: true })
                Forget();

            return Task.CompletedTask;
        }, duration, Timeout.InfiniteTimeSpan);
        _forgetting.Change(duration, Timeout.InfiniteTimeSpan);
    }

    /// <summary>An answer with the first piece of its table, and the other pieces if there are any.</summary>
    private sealed record Result(SqlAnswer First, SegmentSet? Rest);
}
