using Cluster.Transactions;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Cluster.Silo.Transactions.Watching;

/// <summary>Queries the journals of all silos and merges their entries for each attempt.</summary>
[StatelessWorker(1), Reentrant]
[GrainType("transactioninspector")]
internal sealed class TransactionInspector(
    SiloCalls<ITransactionWatch> silos, TransactionJournal journal, TimeProvider time, ILogger<TransactionInspector> logger)
    : Grain, ITransactionInspector
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    public async Task<TransactionList> FindAsync(TransactionFilter filter, int limit)
    {
        // Merge before filtering, because each silo has a partial view. One may show an attempt as prepared while another knows that it
        // committed, and only a third may know the participant in the filter.
        var (marks, silent) = await AskAllAsync(silo => silo.FindAsync(filter));
        var found = marks.SelectMany(part => part)
            .GroupBy(mark => mark.Name, StringComparer.Ordinal)
            .Select(parts => parts.Aggregate((one, other) => one.With(other)))
            .Where(mark => mark.Fits(filter)).OrderByDescending(mark => mark.At).ToList();
        var listed = found.Take(limit).Select(mark => mark.Name).ToArray();
        var statuses = (await AskAllAsync(silo => silo.DescribeAsync(listed))).Answers.SelectMany(part => part)
            .GroupBy(status => status.Name, StringComparer.Ordinal)
            .ToDictionary(parts => parts.Key, TransactionStatus.Merge, StringComparer.Ordinal);

        // Some attempts may have changed state or been evicted since the first query.
        TransactionStatus[] left =
        [
            .. listed.Select(name => statuses.GetValueOrDefault(name)).OfType<TransactionStatus>()
                .Where(status => filter.State is null || status.State == filter.State),
        ];
        return new TransactionList(left, found.Count - listed.Length + left.Length, silent);
    }

    public async Task<TransactionStatus?> DescribeAsync(string name) =>
        (await AskAllAsync(silo => silo.DescribeAsync([name]))).Answers.SelectMany(part => part).ToList() is { Count: > 0 } parts
            ? TransactionStatus.Merge(parts)
            : null;

    public async Task<TransactionStatistics> StatisticsAsync() =>
        (await AskAllAsync(silo => silo.CountAsync())).Answers.Aggregate(TransactionStatistics.None, (one, other) => one + other);

    public Task HastenAsync(string name) => AskAllAsync(async silo =>
    {
        await silo.HastenAsync(name);
        return true;
    });

    public Task ReportAsync(CoordinatorReport report)
    {
        journal.Counts.Add(report.Counts);
        foreach (var attempt in report.Attempts)
            journal.Add(attempt);
        return Task.CompletedTask;
    }

    public Task LastReportAsync(CoordinatorReport report) => ReportAsync(report);

    private async Task<(List<TAnswer> Answers, List<string> Silent)> AskAllAsync<TAnswer>(Func<ITransactionWatch, Task<TAnswer>> ask)
    {
        var members = silos.ActiveMembers;
        var answers = await Task.WhenAll(members.Select(member => AskAsync(member, ask)));
        return (
            [.. answers.Where(answer => answer.IsAnswered).Select(answer => answer.Answer!)],
            [.. members.Where((_, i) => !answers[i].IsAnswered).Select(member => member.Name)]);
    }

    private async Task<(bool IsAnswered, TAnswer? Answer)> AskAsync<TAnswer>(
        ClusterMember member, Func<ITransactionWatch, Task<TAnswer>> ask)
    {
        try
        {
            return (true, await ask(silos.At(member.SiloAddress)).WaitAsync(ResponseTimeout, time));
        }
        catch (Exception failure)
        {
            // Search results name the silos that did not respond.
            logger.NotAsked(failure, member.Name);
            return (false, default);
        }
    }
}
