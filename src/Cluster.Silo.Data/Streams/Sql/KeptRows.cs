using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql;

/// <summary>Keeps the rows of a SQL stream that no longer change, for its view.</summary>
/// <param name="settings">The stream.</param>
/// <param name="hasSink">Whether a sink has the rows, too.</param>
/// <param name="maxBytes">The maximum size of the view.</param>
internal sealed class KeptRows(SqlSettings settings, bool hasSink, int maxBytes = 64 << 20)
{
    /// <summary>The number of steps per retention period. Rows expire in steps so that many epochs can share a segment.</summary>
    private const int Steps = 16;

    /// <summary>A larger segment is not joined with the next one, which would store it again.</summary>
    private const int SmallBytes = 256 << 10;

    /// <summary>Returns the kept segments after an epoch.</summary>
    /// <param name="state">The state before it.</param>
    /// <param name="lines">Its final rows.</param>
    /// <param name="now">The time by which rows expire, in ticks.</param>
    /// <exception cref="ClusterException">The rows exceed the limit, and dropping them would lose them permanently.</exception>
    public List<SqlSegment> Add(SqlSegment[] state, byte[] lines, long now)
    {
        var kept = state.Where(segment => segment.Kind is SegmentKind.Kept or SegmentKind.Dropped && segment.Time > now).ToList();
        var end = ExpiryOf(now);
        var isAlreadyDropped = kept is [{ Kind: SegmentKind.Dropped } dropped] && dropped.Time >= end;
        if (lines.Length == 0 || settings.Keep == TimeSpan.Zero || isAlreadyDropped)
            return kept;

        if (kept.Sum(segment => (long)segment.Bytes.Length) + lines.Length > maxBytes)
            return hasSink || settings.Keep is not null ? [new SqlSegment(SegmentKind.Dropped, [], Time: end)] : throw TooMany();

        while (kept is [.., { Kind: SegmentKind.Kept } last] && last.Time == end
            && last.Bytes.Length <= Math.Min(SmallBytes, 2 * lines.Length))
        {
            lines = [.. last.Bytes, .. lines];
            kept.RemoveAt(kept.Count - 1);
        }

        return [.. kept, new SqlSegment(SegmentKind.Kept, lines, lines.AsSpan().Count((byte)'\n'), end)];
    }

    /// <exception cref="ClusterException">Some were dropped.</exception>
    public IEnumerable<byte[]> Read(SqlSegment[] state) => Array.Exists(state, segment => segment.Kind == SegmentKind.Dropped)
        ? throw TooMany()
        : state.Where(segment => segment.Kind == SegmentKind.Kept).Select(segment => segment.Bytes);

    private long ExpiryOf(long now) => settings.Keep is { Ticks: < long.MaxValue / 2 and var keep } && (keep / Steps) + 1 is var step
        ? now - (now % step) + step + keep
        : long.MaxValue;

    private ClusterException TooMany() => new($"The view {settings.Stream} would have more than {maxBytes >> 20} MiB of rows. "
        + (hasSink ? "Read the stream's sink, which has all of them" : "Write them to a sink with INTO")
        + ", or create the stream with a shorter KEEP.");
}
