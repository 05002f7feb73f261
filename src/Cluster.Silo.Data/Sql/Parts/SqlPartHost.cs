using System.Text;
using Cluster.Silo.Compute;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Sql.Parts;

/// <summary>
/// Runs parts of queries for all silos, and keeps their rows until the query has ended. Its calls interleave; its state is touched on its
/// own scheduler alone.
/// </summary>
internal sealed class SqlPartHost(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, QueryWorkers workers, RowsFetcher fetcher, FileStores stores,
    TimeProvider time)
    : GrainService(id, silo, loggers), ISqlPartHost
{
    /// <summary>Rows up to this size are sent inline with the response.</summary>
    private const int FewBytes = 1 << 20;

    /// <summary>How long rows are kept after the last request for them.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(15);

    private readonly Dictionary<Guid, Part> _parts = [];

    public override Task Stop()
    {
        foreach (var part in _parts.Keys.ToList())
            Drop(part);

        return base.Stop();
    }

    public async Task<SqlPartAnswer?> RunAsync(SqlPart part, TimeSpan wait)
    {
        if (!_parts.TryGetValue(part.Id, out var run))
        {
            run = new Part(new AttendedWork<Outcome>(stop => AnswerAsync(part, stop), time), time.GetTimestamp());
            _parts.Add(part.Id, run);
            _ = ForgetAsync(part.Id, run);
        }

        run.AskedAt = time.GetTimestamp();
        return await run.Work.EndsWithinAsync(wait, CancellationToken.None) && !run.Work.Result.IsCanceled
            ? (await run.Work.Result).Answer
            : null;
    }

    public async Task<byte[]> ReadAsync(Guid id, int file, long from)
    {
        if (!_parts.TryGetValue(id, out var run) || !run.Work.Result.IsCompletedSuccessfully
            || (await run.Work.Result).Rows is not { } rows)
        {
            return [];
        }

        run.AskedAt = time.GetTimestamp();
        return await rows.ReadAsync(file, from);
    }

    public Task KeepAsync(IReadOnlyList<Guid> ids)
    {
        foreach (var id in ids)
        {
            if (_parts.TryGetValue(id, out var run))
                run.AskedAt = time.GetTimestamp();
        }

        return Task.CompletedTask;
    }

    public Task DropAsync(IReadOnlyList<Guid> ids)
    {
        foreach (var id in ids)
            Drop(id);

        return Task.CompletedTask;
    }

    private void Drop(Guid id)
    {
        if (_parts.Remove(id, out var run))
        {
            run.Work.Dispose();
            _ = CloseAsync(run.Work.Result);
        }
    }

    private static async Task CloseAsync(Task<Outcome> work)
    {
        await Task.WhenAny(work);
        if (work.IsCompletedSuccessfully)
            (await work).Rows?.Dispose();
    }

    private async Task ForgetAsync(Guid id, Part run)
    {
        await Task.WhenAny(run.Work.Result);
        while (_parts.GetValueOrDefault(id) == run && Remembered - time.GetElapsedTime(run.AskedAt) is { Ticks: > 0 } left)
            await Task.Delay(left, time);

        Drop(id);
    }

    private async Task<Outcome> AnswerAsync(SqlPart part, CancellationToken stop)
    {
        var start = time.GetTimestamp();
        var question = part.Question with { Inputs = QueryInputs.Read(part.Inputs) };
        try
        {
            var (rows, error) = part.Write is { } write
                ? await write.RunAsync(WriteAsync, stores, stop)
                : await workers.UseAsync(question, StoreAsync, message => (null, message), stop);
            var fitsInAnswer = rows is { Bytes: [var length] } && (length <= FewBytes || part.Write is { RewritesFiles: true });
            byte[]? few = fitsInAnswer ? [] : null;
            while (few is not null && few.Length < rows!.Bytes[0])
                few = [.. few, .. await rows.ReadAsync(0, few.Length)];

            return new Outcome(new SqlPartAnswer(rows?.Bytes ?? [], few, error, null, time.GetElapsedTime(start)), rows);
        }
        catch (RowsLostException lost)
        {
            return new Outcome(new SqlPartAnswer([], null, lost.Message, lost.Silo, time.GetElapsedTime(start)), null);
        }

        Task<WorkerFrame> WriteAsync(Func<WorkerRequest, WorkerRequest> adapt) => workers.UseAsync(
            question, (worker, request, ending) => AskAsync(part, worker, adapt(request), ending), QueryWorkers.Failure, stop);

        async Task<(HeldRows? Rows, string? Error)> StoreAsync(QueryWorker worker, WorkerRequest request, CancellationToken ending)
        {
            var frame = await AskAsync(part, worker, request with { IsTree = true, StoreAs = part.Columns }, ending);
            return frame.Kind == WorkerFrameKind.Stored
                ? (HeldRows.Take(frame.Content), null)
                : (null, Encoding.UTF8.GetString(frame.Content));
        }
    }

    private async Task<WorkerFrame> AskAsync(SqlPart part, QueryWorker worker, WorkerRequest request, CancellationToken stop)
    {
        var stored = await fetcher.FetchAsync(part.Reads, part.OnlyBucket, worker.Folder, stop);
        var frame = await worker.AskAsync(
            request with
            {
                StoreBytes = part.GivesResult ? Math.Min(request.MaxResultBytes, request.SpillBytes) : request.SpillBytes,
                Slice = part.Slice,
                Threads = Math.Max(1, request.Threads / part.Neighbours),
                Buckets = part.Buckets,
                Stored = stored,
                OnlyBucket = part.OnlyBucket,
            },
            stop);

        // Checking last also finds a file that was replaced while the part read it.
        if (part.LocalInputs?.FindDifference(part.Question.Folder) is not { } difference)
            return frame;

        if (frame.Kind == WorkerFrameKind.Stored)
            HeldRows.Take(frame.Content).Dispose();

        return QueryWorkers.Failure(difference);
    }

    /// <summary>A part that runs, or whose rows are kept.</summary>
    private sealed class Part(AttendedWork<Outcome> work, long askedAt)
    {
        public AttendedWork<Outcome> Work { get; } = work;

        public long AskedAt { get; set; } = askedAt;
    }

    private sealed record Outcome(SqlPartAnswer Answer, HeldRows? Rows);
}
