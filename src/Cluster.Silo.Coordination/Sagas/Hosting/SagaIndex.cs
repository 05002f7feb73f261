using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// A shard's index of all unsettled sagas and the most recently settled ones. Each page fits into one register. This class assigns entries
/// to pages and does no I/O.
/// </summary>
internal sealed class SagaIndex
{
    /// <summary>The capacity of a page. With the longest IDs and kinds, a page takes 60 of a register's 64 KiB.</summary>
    public const int PageEntries = 180;

    /// <summary>The number of pages for unsettled sagas.</summary>
    public const int Pages = 32;

    /// <summary>The page that holds the settled sagas.</summary>
    public const int Settled = Pages;

    private readonly Dictionary<string, SagaEntry>[] _pages =
        [.. Enumerable.Range(0, Pages + 1).Select(_ => new Dictionary<string, SagaEntry>(StringComparer.Ordinal))];

    public IEnumerable<SagaEntry> Unsettled => _pages.Take(Pages).SelectMany(page => page.Values);

    /// <summary>All entries, without duplicates. A saga that is moving between pages can be on both.</summary>
    public IEnumerable<SagaEntry> All =>
        _pages.Reverse().SelectMany(page => page.Values).Where(entry => !entry.IsPurged).DistinctBy(entry => entry.Id);

    /// <summary>The time since which the list of settled sagas is complete, or null if their page is not yet full.</summary>
    public DateTimeOffset? SettledSince => _pages[Settled].Count < PageEntries ? null : _pages[Settled].Values.Min(entry => entry.EndedAt);

    public bool IsUnsettled(string sagaId) => _pages.Take(Pages).Any(page => page.ContainsKey(sagaId));

    public IReadOnlyList<SagaEntry> Page(int number) => [.. _pages[number].Values];

    public void Load(int number, IEnumerable<SagaEntry> entries) =>
        _pages[number] = entries.ToDictionary(entry => entry.Id, StringComparer.Ordinal);

    /// <summary>Records a saga. Returns the changed pages in the order in which they must be written.</summary>
    /// <exception cref="ClusterException">The shard has too many unsettled sagas.</exception>
    public IReadOnlyList<int> Record(SagaEntry entry) => entry.IsSettled ? Settle(entry) : Add(entry);

    /// <summary>Returns the changed pages. A blank entry keeps the saga's place, because a full page means a partial list.</summary>
    public IReadOnlyList<int> Purge(string sagaId)
    {
        var changed = Enumerable.Range(0, Pages).Where(page => _pages[page].Remove(sagaId)).ToList();
        if (!_pages[Settled].Remove(sagaId, out var entry))
            return changed;
        var blank = entry.Purged();
        _pages[Settled].Add(blank.Id, blank);
        return [Settled, .. changed];
    }

    private int[] Add(SagaEntry entry)
    {
        // A settled saga stays settled, unless its ID is reused after its record has expired.
        var isUsedAgain = _pages[Settled].TryGetValue(entry.Id, out var earlier) && earlier.StartedAt < entry.StartedAt;
        if ((earlier is not null && !isUsedAgain) || _pages.Take(Pages).Any(page => page.ContainsKey(entry.Id)))
            return [];
        var page = Array.FindIndex(_pages, 0, Pages, page => page.Count < PageEntries);
        if (page < 0)
        {
            throw new ClusterException(
                $"{Pages * PageEntries:N0} sagas of this shard (1 of {SagaShards.Count}) are in progress, which is its limit. "
                + $"Start this one when others have ended.");
        }
        _pages[page].Add(entry.Id, entry);
        if (!isUsedAgain)
            return [page];
        _pages[Settled].Remove(entry.Id);
        return [Settled, page];
    }

    private int[] Settle(SagaEntry entry)
    {
        var running = Array.FindIndex(_pages, 0, Pages, page => page.ContainsKey(entry.Id));
        var settled = _pages[Settled];
        if (running < 0
            && (settled.ContainsKey(entry.Id)
                || (settled.Count >= PageEntries && settled.Values.Min(known => known.EndedAt) > entry.EndedAt)))
        {
            return [];
        }
        settled[entry.Id] = entry;
        if (settled.Count > PageEntries)
            settled.Remove(settled.Values.MinBy(known => known.EndedAt)!.Id);
        if (running < 0)
            return [Settled];
        _pages[running].Remove(entry.Id);
        return [Settled, running];
    }
}
