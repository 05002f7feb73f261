namespace Cluster.Learning.Training;

/// <summary>How often each value occurs in each column. Missing values do not count.</summary>
internal sealed record ValueCounts(Dictionary<double, long>[] Columns) : Partial
{
    /// <summary>Counts the values of one block.</summary>
    public static ValueCounts Of(FeatureBlock block)
    {
        var counts = new Dictionary<double, long>[block.Columns.Length];
        for (var column = 0; column < counts.Length; column++)
        {
            counts[column] = [];
            foreach (var value in block.Columns[column])
            {
                if (double.IsNaN(value))
                    continue;
                // Zeros of both signs are one value; adding zero makes them positive.
                counts[column][value + 0.0] = counts[column].GetValueOrDefault(value) + 1;
            }
        }
        return new ValueCounts(counts);
    }

    /// <inheritdoc/>
    public override Partial Merge(Partial other)
    {
        foreach (var (mine, theirs) in Columns.Zip(((ValueCounts)other).Columns))
        {
            foreach (var (value, count) in theirs)
                mine[value] = mine.GetValueOrDefault(value) + count;
        }
        return this;
    }
}
