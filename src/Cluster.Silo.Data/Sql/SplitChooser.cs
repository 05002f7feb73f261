using System.Collections.Concurrent;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Sql;

/// <summary>Chooses how to distribute a query, and across how many silos. The choice never changes the result.</summary>
internal sealed class SplitChooser(QueryWorkers workers, IOptions<ClusterSqlOptions> options)
{
    /// <summary>Below this size, splitting a table costs more than it saves.</summary>
    public const long MinBytesToDivide = 64 << 20;

    /// <summary>A thread reads this much in about the time that it takes to start a part.</summary>
    private const long PartBytesPerThread = 4 << 20;

    /// <summary>With input for fewer parts, planning and merging would use up the gain.</summary>
    private const int MinParts = 4;

    /// <summary>The approximate cost of writing rows, relative to reading them.</summary>
    private const int WritingCost = 4;

    private const int MaxKnown = 64;

    private readonly ConcurrentDictionary<TableSample, bool> _verdicts = [];

    /// <summary>Returns how to distribute a query with the given input size; null if one silo is faster.</summary>
    public static Sharing? SharingFor(double bytes, int silos, int maxRows, ClusterSqlOptions options)
    {
        var partBytes = (options.SplitBytes / MinParts) ?? Math.Max(MinBytesToDivide / MinParts, PartBytesPerThread * options.Threads);
        var parts = partBytes == 0 ? silos : bytes / partBytes;
        return options.SplitBytes is null && parts < MinParts
            ? null
            : new((int)Math.Clamp(parts, 2, silos), maxRows, options.FewRows, options.SplitBytes < MinBytesToDivide)
            {
                PartBytes = partBytes,
            };
    }

    /// <summary>Returns the split query, or the reason why it is not split.</summary>
    public async Task<(SplitQuery? Split, string? Obstacle)> SplitAsync(
        SqlQuestion question, QueryAnalysis query, IReadOnlyList<ClusterMember> silos, long from, CancellationToken cancellationToken)
    {
        var bytes = PartitionedTable.UsedOf(query.Query) * (question.Output is null ? 1 : WritingCost);
        if (SharingFor(bytes, silos.Count, question.MaxRows, options.Value) is not { } sharing)
            return (null, query.Obstacle ?? "it reads too little to gain from more silos");

        var split = SplitQuery.Create(query, sharing, out var obstacle)
            ?? await SplitNestedAsync(question, query, sharing, from, cancellationToken).ConfigureAwait(false);
        return (split, obstacle);
    }

    /// <summary>Samples the tables if there are two ways to run the query. Returns null if the better one is to run it whole.</summary>
    public async Task<SplitQuery?> ChooseAsync(SplitQuery split, SqlQuestion question, CancellationToken cancellationToken)
    {
        foreach (var sample in split.Samples)
        {
            if (await PrefersOtherAsync(question, sample, cancellationToken).ConfigureAwait(false))
                return split.Instead!() is { } other ? other with { Types = split.Types } : null;
        }

        return split;
    }

    private async Task<bool> PrefersOtherAsync(SqlQuestion question, TableSample sample, CancellationToken cancellationToken)
    {
        if (_verdicts.TryGetValue(sample, out var known))
            return known;
        var frame = await workers.AskAsync(
            question with { Output = null },
            request => request with { Text = sample.Query, Slice = sample.Slice, IsTree = true, AsArrow = false, MaxRows = 1 },
            cancellationToken).ConfigureAwait(false);
        if (_verdicts.Count >= MaxKnown)
            _verdicts.Clear();

        // If the sample fails, running the query gives the error.
        return frame.Kind == WorkerFrameKind.Table && (_verdicts[sample] = SqlTable.Read(frame.Content).Rows[0][0] is true);
    }

    /// <summary>Splits a nested query that reads most of the input; null if none can be split.</summary>
    private async Task<SplitQuery?> SplitNestedAsync(
        SqlQuestion question, QueryAnalysis query, Sharing sharing, long from, CancellationToken cancellationToken)
    {
        foreach (var nested in NestedQuery.Find(query))
        {
            var frame = await workers.AskAsync(
                question, request => request with { Text = nested.Statement, IsTree = true, AnalyseFrom = from }, cancellationToken)
                .ConfigureAwait(false);
            if (frame.Kind == WorkerFrameKind.Analysis
                && SplitQuery.Create(
                    QueryAnalysis.Read(frame.Content), sharing with { MaxRows = int.MaxValue, Within = nested.With }, out _) is { } split)
            {
                return split with { Types = [.. query.Columns.Select(column => column.ToString())] };
            }
        }

        return null;
    }
}
