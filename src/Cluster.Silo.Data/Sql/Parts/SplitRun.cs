using System.Text;
using System.Text.Json;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Parts;

/// <summary>Runs a split query: each distributed step in turn across the silos, and then the final step on this silo.</summary>
internal sealed class SplitRun(
    SplitQuery split, SqlQuestion question, SiloCalls<ISqlPartHost> hosts, RowsFetcher fetcher, QueryWorkers workers,
    ClusterSqlOptions options, TimeProvider time, SharedWrite? write)
{
    private static readonly TimeSpan Keeping = TimeSpan.FromSeconds(4);

    private readonly List<SqlPlanPart> _plan = [];
    private readonly List<PartRun> _runs = [];

    /// <summary>A silo that was lost while holding rows of the query. The query can be retried without it.</summary>
    public SiloAddress? Lost { get; private set; }

    /// <summary>Runs the query. Returns its result, or the reason for its failure.</summary>
    public async Task<(SqlAnswer? Answer, string? Obstacle)> RunAsync(
        IReadOnlyList<ClusterMember> silos, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var keeping = KeepAsync(ending.Token);
        try
        {
            return await RunStepsAsync(silos, cancellationToken).ConfigureAwait(false);
        }
        catch (RowsLostException lost)
        {
            Lost = lost.Silo;
            return (null, lost.Message);
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ForEachSilo((host, parts) => host.DropAsync(parts));
        }
    }

    private async Task<(SqlAnswer? Answer, string? Obstacle)> RunStepsAsync(
        IReadOnlyList<ClusterMember> silos, CancellationToken cancellationToken)
    {
        IReadOnlyList<SqlPartRows> rows = [];
        foreach (var step in split.SharedSteps)
        {
            if (write?.CanWrite(step, split.Merge) == true)
                return await WriteAsync(step, split.Merge, split.How, rows, silos, cancellationToken).ConfigureAwait(false);

            (rows, var obstacle) = await RunAsync(step, rows, silos, cancellationToken).ConfigureAwait(false);
            if (obstacle is not null)
                return (null, obstacle);
        }

        var (merge, how) = (split.Merge, split.How);
        if (split.Regroup is { } regroup && AreMany(rows))
        {
            (merge, how) = (regroup.Merge, regroup.How);
            if (write?.CanWrite(regroup.Step, merge) == true)
                return await WriteAsync(regroup.Step, merge, how, rows, silos, cancellationToken).ConfigureAwait(false);

            (rows, var obstacle) = await RunAsync(regroup.Step, rows, silos, cancellationToken).ConfigureAwait(false);
            if (obstacle is not null)
                return (null, obstacle);
        }

        var frame = await workers.UseAsync(
            question,
            (worker, request, stop) => MergeAsync(merge, rows, worker, request, stop),
            QueryWorkers.Failure,
            cancellationToken).ConfigureAwait(false);
        return frame.Kind == WorkerFrameKind.Table
            ? (QueryWorkers.Answer(frame) with { Plan = new SqlPlan($"{split.What}: {how}.", _plan) }, null)
            : (null, Encoding.UTF8.GetString(frame.Content));
    }

    /// <summary>Runs the last shared step with parts that write the statement's rows.</summary>
    private async Task<(SqlAnswer? Answer, string? Obstacle)> WriteAsync(
        SplitStep step, string merge, string how, IReadOnlyList<SqlPartRows> reads, IReadOnlyList<ClusterMember> silos,
        CancellationToken stop)
    {
        var (parts, obstacle) = await RunAsync(write!.Plan(step, merge, split.Types), reads, silos, stop).ConfigureAwait(false);
        if (obstacle is not null || parts.Sum(part => part.Bytes.Sum()) > options.SpillBytes)
            return (null, obstacle ?? "they wrote more than Cluster:Sql:SpillBytes");

        var files = await fetcher.FetchAsync(parts, -1, write.Staging.CreateSubfolder(), stop).ConfigureAwait(false);
        (var rows, obstacle) = await write.CombineAsync([.. files.Select(file => file.Path)], stop).ConfigureAwait(false);
        var plan = new SqlPlan($"{split.What}: {how}. The parts wrote the result.", _plan);
        return (rows is null ? null : new SqlAnswer(JsonSerializer.SerializeToUtf8Bytes(rows), null, Plan: plan), obstacle);
    }

    private async Task<(IReadOnlyList<SqlPartRows> Rows, string? Obstacle)> RunAsync(
        SplitStep step, IReadOnlyList<SqlPartRows> reads, IReadOnlyList<ClusterMember> silos, CancellationToken cancellationToken)
    {
        // The producing silos also keep inline rows, so these need not be sent with every part.
        var run = new PartRun(step, [.. reads.Select(rows => rows with { Rows = null })], question, split.LocalInputs, hosts);
        lock (_runs)
            _runs.Add(run);

        var obstacle = await run.RunAsync(silos, cancellationToken).ConfigureAwait(false);
        Lost = run.Lost;
        _plan.AddRange(obstacle is null ? run.Plan : []);
        return (run.Rows, obstacle);
    }

    private async Task<WorkerFrame> MergeAsync(
        string merge, IReadOnlyList<SqlPartRows> rows, QueryWorker worker, WorkerRequest request, CancellationToken stop)
    {
        var stored = await fetcher.FetchAsync(rows, -1, worker.Folder, stop).ConfigureAwait(false);
        return await worker.AskAsync(request with { Text = merge, IsTree = true, Stored = stored, Types = split.Types }, stop)
            .ConfigureAwait(false);
    }

    /// <summary>Bucketed rows have a lower threshold for a distributed merge, because each silo fetches only its own buckets.</summary>
    private bool AreMany(IReadOnlyList<SqlPartRows> rows) =>
        rows.Sum(part => part.Bytes.Sum() * (part.Bytes.Count > 1 ? 8 : 1)) > options.MergeBytes;

    /// <summary>Periodically notifies the silos that their rows are still needed.</summary>
    private async Task KeepAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(Keeping, time, cancellationToken).ConfigureAwait(false);
            ForEachSilo((host, parts) => host.KeepAsync(parts));
        }
    }

    /// <summary>Calls each silo that holds rows with the IDs of its parts, without waiting for the response.</summary>
    private void ForEachSilo(Func<ISqlPartHost, IReadOnlyList<Guid>, Task> call)
    {
        lock (_runs)
        {
            foreach (var silo in _runs.SelectMany(run => run.Rows).GroupBy(rows => rows.Silo))
                call(hosts.At(silo.Key), [.. silo.Select(rows => rows.Part)]).Ignore();
        }
    }
}
