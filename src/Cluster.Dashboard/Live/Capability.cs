using Cluster.Dashboard.Components;
using Cluster.Sagas;
using Cluster.Streams;

namespace Cluster.Dashboard.Live;

/// <summary>One tile of the overview: a capability of the cluster, and how to read its state.</summary>
/// <param name="Href">Its page, as <see cref="Components.Layout.PageLink"/> names it.</param>
/// <param name="Period">The interval between readings.</param>
/// <param name="ReadAsync">Reads the state from the cluster.</param>
internal sealed record Capability(string Href, TimeSpan Period, Func<ClusterClient, CancellationToken, Task<Capability.State>> ReadAsync)
{
    private const int NewestJobs = 100;
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    public static IReadOnlyList<Capability> All { get; } =
    [
        new("locks", RefreshInterval, LocksAsync),
        new("registers", RefreshInterval, RegistersAsync),
        new("transactions", RefreshInterval, TransactionsAsync),

        // Each count of sagas asks all 64 shards.
        new("sagas", TimeSpan.FromSeconds(5), SagasAsync),
        new("jobs", RefreshInterval, JobsAsync),
        new("streams", RefreshInterval, StreamsAsync),

        // Silos keep no record of queries, so the tile runs one, which may start a worker process.
        new("sql", TimeSpan.FromMinutes(5), SqlAsync),
        new("learning", RefreshInterval, LearningAsync),
    ];

    /// <summary>Whether its calls need a quorum of replicas. Its statistics do not, so they cannot show that one is lost.</summary>
    public bool NeedsQuorum => Href is "locks" or "registers" or "transactions" or "sagas";

    private static async Task<State> LocksAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var locks = await cluster.Locks.StatisticsAsync(cancellationToken);
        var waits = locks.Waiting == 0 ? [] : await cluster.Locks.WaitsAsync(cancellationToken: cancellationToken);
        return new State(
            $"{Format.Count(locks.Held)} held",
            $"{Format.Count(locks.Waiting)} waiting, {Format.Count(locks.Grants)} granted",
            WaitForGraph.Of(waits).Waits.Any(wait => wait.InCycle) ? "Deadlock" : null);
    }

    private static async Task<State> RegistersAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var registers = await cluster.Registers.StatisticsAsync(cancellationToken);
        return new State(
            Format.Count(Operations(isRead: false), "write"),
            $"{Format.Count(Operations(isRead: true), "read")}, {Format.Count(registers.Levels.Sum(use => use.Failed))} failed",
            registers.Owed > 0 ? $"{Format.Count(registers.Owed)} lagging" : null);

        long Operations(bool isRead) => registers.Levels.Where(use => use.IsRead == isRead).Sum(use => use.Latency.Count);
    }

    private static async Task<State> TransactionsAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var transactions = await cluster.Transactions.StatisticsAsync(cancellationToken);
        return new State(
            $"{Format.Count(transactions.Committed)} committed",
            $"{Format.Count(transactions.AllAborted, "attempt")} aborted",
            transactions.InDoubt > 0 ? "In doubt" : null);
    }

    private static async Task<State> SagasAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var running = await CountAsync(new() { State = SagaState.Running });
        var compensating = await CountAsync(new() { State = SagaState.Compensating });
        var stuck = await CountAsync(new() { NeedsAttention = true });
        return new State(
            $"{Format.Count(running)} running",
            $"{Format.Count(compensating)} compensating",
            stuck > 0 ? $"{Format.Count(stuck)} stuck" : null);

        async Task<int> CountAsync(SagaFilter filter) => (await cluster.Sagas.FindAsync(filter, 1, cancellationToken)).Total;
    }

    private static async Task<State> JobsAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var running = await cluster.Data.FindAsync(new JobFilter { State = JobState.Running }, 1, cancellationToken);
        var ended = (await cluster.Data.ListAsync(NewestJobs, cancellationToken)).Where(job => job.IsFinal).ToList();
        var failed = ended.Count(job => job.State == JobState.Failed);
        return new State(
            $"{Format.Count(running.Total)} running",
            ended.Count == 0 ? "None finished" : $"{failed} of the last {ended.Count} failed",
            ended.MaxBy(job => job.FinishedAt) is { State: JobState.Failed } ? "Last failed" : null);
    }

    private static async Task<State> StreamsAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var streams = await cluster.Streams.ListAsync(cancellationToken);
        var running = streams.Where(stream => stream.State == StreamState.Running).ToList();
        var failed = streams.Count(stream => stream.State == StreamState.Failed);
        var blocked = running.Count(stream => stream.Problem is not null);
        return new State(
            $"{Format.Count(running.Count)} running",
            $"{Format.Count(running.Sum(stream => stream.Events), "event")} read",
            failed > 0 ? $"{failed} failed" : blocked > 0 ? $"{blocked} blocked" : null);
    }

    private static async Task<State> SqlAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var table = await cluster.Sql.QueryAsync($"SELECT version()", cancellationToken);
        return new State("Ready", $"DuckDB {table.Rows[0][0]} on {table.Silo}", null);
    }

    private static async Task<State> LearningAsync(ClusterClient cluster, CancellationToken cancellationToken)
    {
        var models = await cluster.Models.ListAsync(cancellationToken);
        var trainings = await cluster.Learning.ListTrainingsAsync(cancellationToken);
        return new State(
            Format.Count(models.Count, "model"),
            $"{Format.Count(trainings.Count(training => training.Ended is null), "training")} running",
            trainings.MaxBy(training => training.Ended) is { Error: not null } ? "Last failed" : null);
    }

    /// <summary>What a tile shows.</summary>
    /// <param name="Figure">The main figure.</param>
    /// <param name="Detail">The line below it.</param>
    /// <param name="Trouble">What needs attention, in a word or two; null if nothing does.</param>
    public sealed record State(string Figure, string Detail, string? Trouble);
}
