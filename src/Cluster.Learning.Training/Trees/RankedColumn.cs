namespace Cluster.Learning.Training;

/// <summary>
/// A feature prepared for trees: its distinct values in ascending order, and each row's index into them. Values are single-precision, as in
/// scikit-learn.
/// </summary>
/// <param name="Values">The distinct values, or the highest of each group if values are grouped.</param>
/// <param name="Ranks">The index of each row's value.</param>
/// <param name="Lowest">The lowest value of each group; null where values are not grouped.</param>
internal sealed record RankedColumn(float[] Values, int[] Ranks, float[]? Lowest = null)
{
    /// <summary>Bins adjacent values into groups with roughly equal row counts.</summary>
    /// <param name="max">The maximum number of groups.</param>
    public RankedColumn Group(int max)
    {
        if (Values.Length <= max)
            return this;
        var rows = new int[Values.Length];
        foreach (var rank in Ranks)
            rows[rank]++;
        var (groups, highest, lowest) = (new int[Values.Length], new List<float>(), new List<float>());
        var (before, last) = (0L, -1L);
        for (var rank = 0; rank < rows.Length; rank++)
        {
            // The group that the middle one of these rows would be in.
            var group = (before + rows[rank] / 2) * max / Ranks.Length;
            before += rows[rank];
            if (group == last)
            {
                highest[^1] = Values[rank];
            }
            else
            {
                highest.Add(Values[rank]);
                lowest.Add(Values[rank]);
                last = group;
            }
            groups[rank] = highest.Count - 1;
        }
        return new RankedColumn([.. highest], Array.ConvertAll(Ranks, rank => groups[rank]), [.. lowest]);
    }

    /// <summary>The distinct values of one block in ascending order.</summary>
    public static float[] Distinct(ReadOnlySpan<float> block)
    {
        var values = block.ToArray();
        Array.Sort(values);
        return WithoutRepeats(values);
    }

    /// <summary>The distinct values of two sets of blocks together. The order in which sets are merged does not matter.</summary>
    public static float[] Merge(float[] one, float[] other)
    {
        var merged = new float[one.Length + other.Length];
        int next = 0, i = 0, j = 0;
        while (i < one.Length && j < other.Length)
            merged[next++] = one[i] <= other[j] ? one[i++] : other[j++];
        while (i < one.Length)
            merged[next++] = one[i++];
        while (j < other.Length)
            merged[next++] = other[j++];
        return WithoutRepeats(merged);
    }

    /// <summary>The rank of each value of a block among the distinct values of all blocks.</summary>
    public static int[] Rank(ReadOnlySpan<float> block, float[] distinct)
    {
        var ranks = new int[block.Length];
        for (var i = 0; i < block.Length; i++)
            ranks[i] = Array.BinarySearch(distinct, block[i]);
        return ranks;
    }

    /// <summary>Rounds values to single precision.</summary>
    public static float[] ToSingle(double[] values) => Array.ConvertAll(values, value => (float)value);

    /// <summary>Throws if a column has numbers that single precision cannot hold.</summary>
    public static void Check(TableRange range)
    {
        for (var column = 0; column < range.Columns.Length; column++)
        {
            var (smallest, largest) = ((float)range.Columns[column].Smallest, (float)range.Columns[column].Largest);
            if (range.Rows > 0 && !(float.IsFinite(smallest) && float.IsFinite(largest)))
            {
                throw new InvalidOperationException(
                    $"Column {column} has numbers beyond {float.MaxValue:g2}. Trees compare numbers of single precision; "
                    + $"divide the column by a large number.");
            }
        }
    }

    private static float[] WithoutRepeats(float[] sorted)
    {
        var count = 0;
        foreach (var value in sorted)
        {
            if (count == 0 || sorted[count - 1] != value)
                sorted[count++] = value;
        }
        return sorted[..count];
    }
}
