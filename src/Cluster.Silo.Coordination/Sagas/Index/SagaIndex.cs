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

    /// <summary>Settled sagas stay on their first page until it has this many, so that the large page is written less often.</summary>
    public const int MovedTogether = 16;

    private readonly Dictionary<string, SagaEntry>[] _pages =
        [.. Enumerable.Range(0, Pages + 1).Select(_ => new Dictionary<string, SagaEntry>(StringComparer.Ordinal))];

    public IEnumerable<SagaEntry> Unsettled => _pages.Take(Pages).SelectMany(page => page.Values).Where(entry => !entry.IsSettled);

    /// <summary>All entries, without duplicates. A saga that is moving between pages can be on both.</summary>
    public IEnumerable<SagaEntry> All =>
        _pages.Reverse().SelectMany(page => page.Values).Where(entry => !entry.IsPurged).DistinctBy(entry => entry.Id);

    /// <summary>The time since which the list of settled sagas is complete, or null if their page is not yet full.</summary>
    public DateTimeOffset? SettledSince => _pages[Settled].Count < PageEntries ? null : _pages[Settled].Values.Min(entry => entry.EndedAt);

    public bool IsUnsettled(string sagaId) => FindPage(sagaId) is { } number && !_pages[number][sagaId].IsSettled;

    public bool HasSettled(string sagaId) => !IsUnsettled(sagaId) && Array.Exists(_pages, page => page.ContainsKey(sagaId));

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
        var known = _pages.Select(page => page.GetValueOrDefault(entry.Id));
        var hasSettled = known.Any(earlier => earlier is { IsSettled: true } && earlier.StartedAt >= entry.StartedAt);
        if (hasSettled || IsUnsettled(entry.Id))
            return [];

        var page = FindPage(entry.Id) ?? FindPage(one => one.Count < PageEntries) ?? FindPage(one => one.Values.Any(IsSettled));
        if (page is not { } number)
        {
            throw new ClusterException(
                $"{Pages * PageEntries:N0} sagas of this shard (1 of {SagaShards.Count}) are in progress, which is its limit. "
                + $"Start this one when others have ended.");
        }

        _pages[number][entry.Id] = entry;
        var isUsedAgain = _pages[Settled].Remove(entry.Id);
        if (_pages[number].Count > PageEntries)
            return MoveSettled(number);

        return isUsedAgain ? [Settled, number] : [number];
    }

    private int[] Settle(SagaEntry entry)
    {
        if (FindPage(entry.Id) is not { } number)
        {
            var isKnown = _pages[Settled].ContainsKey(entry.Id);
            if (isKnown || SettledSince > entry.EndedAt)
                return [];

            Keep([entry]);
            return [Settled];
        }

        if (_pages[number][entry.Id] == entry)
            return [];

        _pages[number][entry.Id] = entry;
        return _pages[number].Values.Count(IsSettled) < MovedTogether ? [number] : MoveSettled(number);
    }

    private int[] MoveSettled(int number)
    {
        var ended = _pages[number].Values.Where(IsSettled).ToList();
        ended.ForEach(entry => _pages[number].Remove(entry.Id));
        Keep(ended);
        return [Settled, number];
    }

    /// <summary>Adds entries to the page of settled sagas, and drops the earliest if it is full.</summary>
    private void Keep(List<SagaEntry> entries)
    {
        var settled = _pages[Settled];
        entries.ForEach(entry => settled[entry.Id] = entry);
        foreach (var earliest in settled.Values.OrderBy(entry => entry.EndedAt).Take(settled.Count - PageEntries).ToList())
            settled.Remove(earliest.Id);
    }

    private int? FindPage(string sagaId) => FindPage(page => page.ContainsKey(sagaId));

    private int? FindPage(Predicate<Dictionary<string, SagaEntry>> suits) =>
        Array.FindIndex(_pages, 0, Pages, suits) is >= 0 and var number ? number : null;

    private static bool IsSettled(SagaEntry entry) => entry.IsSettled;
}
