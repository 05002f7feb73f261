using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// Keeps a silo from reading events until all silos have read the tables that these are joined with. The silos report the tables that they
/// are still loading, and the driver passes the reports on when the next epoch ends. Each run begins with a closed gate.
/// </summary>
/// <param name="awaited">For each source, the sources that it waits for.</param>
/// <param name="began">The silo's clock when the run began.</param>
internal sealed class TableGate(ILookup<int, int> awaited, long began)
{
    private const long NotableWait = 3 * TimeSpan.TicksPerSecond;
    private readonly HashSet<int> _loading = [.. awaited.SelectMany(tables => tables)];
    private readonly HashSet<int> _grown = [];

    public bool Holds(PartInput part) => _loading.Count > 0 && _loading.Overlaps(awaited[part.Source]);

    /// <summary>Takes the sources that any silo was still loading in the last epoch; null before the first reports.</summary>
    public void Update(int[]? loading)
    {
        if (loading is not null)
            _loading.IntersectWith(loading);
    }

    /// <summary>
    /// The sources of tables that this silo is still loading. A file that was incomplete at the start arrives as a new part, just when the
    /// part that waited for it catches up. New parts count only once, or a source that keeps getting files would never be loaded.
    /// </summary>
    public int[] Loading(List<PartInput> parts, IEnumerable<AssignedPart> newParts) =>
        [.. parts.Where(IsLoading).Select(part => part.Source).Union(newParts.Select(part => part.Source).Where(_grown.Add))];

    public string? ProblemAt(long now, List<PartInput> parts) => now - began > NotableWait && parts.Find(IsLoading) is { } part
        ? $"Events wait until the table that they are joined with has been read to its end: {part.Title}."
        : null;

    private bool IsLoading(PartInput part) => !part.HasCaughtUp && _loading.Contains(part.Source);
}
