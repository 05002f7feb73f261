using System.Collections.Concurrent;
using System.Globalization;
using Cluster.Silo.Sql.Statements;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Counts what the streams that this silo drives write to replace rows of their tables.</summary>
internal sealed class DeletionCosts
{
    /// <summary>A stream that rewrites this many times the changed bytes gets advice, unless it has written little.</summary>
    private const int HighRatio = 20;

    private const long FewBytes = 4 << 20;

    /// <summary>About the size of the two lines that a new vector takes in the log.</summary>
    private const int LogBytesPerVector = 1000;

    private const double VectorBytesPerSecond = 250_000;
    private const int MaxIntervalSeconds = 10;

    private readonly ConcurrentDictionary<(string Application, string Table), Cost> _costs = [];

    /// <summary>Call it when a run has deleted its rows, with the size of the files that it has written for that.</summary>
    public void Note(ChangeRun run, long rewritten)
    {
        var (files, key) = (run.Target.Files, (run.Edit.Epoch!.AppId, run.Target.TableName));
        var changed = (double)run.Edit.Counts.Deleted * files.Sum(file => file.Length) / Math.Max(1, files.Sum(file => file.Rows ?? 0));
        var vectors = run.Edit.Adopted.Sum(file => (long)file.Deleted!.SizeInBytes + LogBytesPerVector);
        var before = _costs.GetValueOrDefault(key);
        _costs[key] = run.Target.Table.State.WritesVectors
            ? new(0, 0, vectors - changed)
            : new(before.Rewritten + rewritten, before.Changed + changed, 0);
    }

    /// <summary>Each commit writes a file's whole vector again, however few rows it adds. So large vectors need fewer commits.</summary>
    public TimeSpan IntervalFor(StreamPlan plan, TimeSpan least) => TimeSpan.FromSeconds(
        Math.Clamp(Of(plan).Sum(table => table.Value.Excess) / VectorBytesPerSecond, least.TotalSeconds, MaxIntervalSeconds));

    /// <summary>Recommends deletion vectors for the table that would gain most, or returns null.</summary>
    public string? AdviceFor(StreamPlan plan) => Of(plan)
        .Where(table => table.Value.Rewritten > Math.Max(FewBytes, HighRatio * table.Value.Changed))
        .OrderByDescending(table => table.Value.Rewritten)
        .Select(table => string.Create(
            CultureInfo.InvariantCulture,
            $"The stream has rewritten {table.Value.Rewritten / 1e6:N1} MB of {table.Key.Table} to replace "
            + $"{table.Value.Changed / 1e3:N1} kB of rows. If all readers of the table support deletion vectors, {RemedyFor(plan)}."))
        .FirstOrDefault();

    public void Forget(StreamPlan plan)
    {
        foreach (var table in Of(plan))
            _costs.TryRemove(table);
    }

    private static string RemedyFor(StreamPlan plan) => plan.Sql is null
        ? "set DeletionVectors in its KeyedTableOutput"
        : "create the stream again WITH (deletion_vectors = true), or with 'cluster mirror --deletion-vectors'";

    private IEnumerable<KeyValuePair<(string Application, string Table), Cost>> Of(StreamPlan plan) =>
        _costs.Where(table => table.Key.Application.Contains($"-{plan.Life:N}", StringComparison.Ordinal));

    /// <summary>The bytes since the driver began, and by how many the last commit's vectors exceeded its changed rows.</summary>
    private readonly record struct Cost(long Rewritten, double Changed, double Excess);
}
