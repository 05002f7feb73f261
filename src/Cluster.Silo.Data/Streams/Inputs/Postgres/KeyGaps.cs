namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>
/// The keys below a position that had no row when the stream passed them. A program may have allocated them ahead of their insert, as
/// <c>SELECT nextval</c> and HiLo do, so each poll looks for them again.
/// </summary>
/// <param name="stored">The result of <see cref="ToArray"/>.</param>
internal sealed class KeyGaps(long[]? stored)
{
    /// <summary>Each rollback leaves a gap forever, so only the highest gaps are kept.</summary>
    public const int MaxGaps = 2000;

    private readonly List<Gap> _gaps = [.. (stored ?? []).Chunk(3).Select(gap => new Gap(gap[0], gap[1], (int)gap[2]))];

    public bool IsEmpty => _gaps.Count == 0;

    /// <summary>The number of rows in the gaps that have been read.</summary>
    public int Taken => _gaps.Sum(gap => gap.Taken);

    /// <summary>The key before each gap and its last key, in ascending order.</summary>
    public long[] Bounds => [.. _gaps.SelectMany(gap => new[] { gap.After, gap.Last })];

    public long[]? ToArray() => IsEmpty ? null : [.. _gaps.SelectMany(gap => new[] { gap.After, gap.Last, gap.Taken })];

    /// <summary>Adds the keys after one up to another, if there are any. They must be above all gaps.</summary>
    public void Add(long after, long last)
    {
        if (after < last)
            _gaps.Add(new(after, last, 0));

        Trim();
    }

    /// <summary>How many of a key's rows have been read.</summary>
    public int TakenOf(long key) => IndexOf(key) is >= 0 and var index && _gaps[index].After == key - 1 ? _gaps[index].Taken : 0;

    /// <summary>Notes that a row in a gap has been read.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="hasTwin">Whether a further row has the same key.</param>
    public void Take(long key, bool hasTwin)
    {
        if (IndexOf(key) is not (>= 0 and var index))
            return;

        var (gap, taken) = (_gaps[index], TakenOf(key));
        Gap[] rest = [gap with { Last = key - 1 }, hasTwin ? new(key - 1, gap.Last, taken + 1) : new(key, gap.Last, 0)];
        _gaps.RemoveAt(index);
        _gaps.InsertRange(index, rest.Where(part => part.After < part.Last));
        Trim();
    }

    /// <summary>Drops the gaps above a position that has moved back.</summary>
    public void KeepUpTo(long key)
    {
        if (IndexOf(key) is >= 0 and var index)
            _gaps[index] = _gaps[index] with { Last = key };

        _gaps.RemoveAll(gap => gap.After >= key);
    }

    private int IndexOf(long key) => _gaps.FindLastIndex(gap => gap.After < key && key <= gap.Last);

    private void Trim() => _gaps.RemoveRange(0, Math.Max(0, _gaps.Count - MaxGaps));

    /// <summary>The keys after one up to another. Several rows may have the first of them, of which some are taken.</summary>
    private readonly record struct Gap(long After, long Last, int Taken);
}
