namespace Cluster.Learning.Training;

/// <summary>A row that a silo sends to the driver.</summary>
internal sealed record PickedRow(long Number, double[] Values)
{
    public static PickedRow Of(FeatureBlock block, int row) =>
        new(block.FirstRow + row, Array.ConvertAll(block.Columns, column => column[row]));
}

/// <summary>Some rows of a table, in any order.</summary>
internal sealed record PickedRows(List<PickedRow> Rows) : Partial
{
    /// <summary>The ascending row numbers of a fixed sample: one random row from each of <paramref name="max"/> equal ranges.</summary>
    public static long[] Sample(long rows, int max)
    {
        var (count, random) = ((int)Math.Min(rows, max), new MersenneTwister(0));
        return [.. Enumerable.Range(0, count).Select(i => rows * i / count + random.NextBelow(rows * (i + 1) / count - rows * i / count))];
    }

    /// <summary>Picks the requested rows that are in this block.</summary>
    public static PickedRows Of(FeatureBlock block, IEnumerable<long> numbers) => new(
    [
        .. numbers.Where(number => number >= block.FirstRow && number < block.FirstRow + block.Rows)
            .Select(number => PickedRow.Of(block, (int)(number - block.FirstRow))),
    ]);

    /// <summary>The rows in the order of their numbers.</summary>
    public double[][] InOrder() => [.. Rows.OrderBy(row => row.Number).Select(row => row.Values)];

    public FeatureBlock ToBlock()
    {
        var rows = InOrder();
        return new(0, [.. rows[0].Select((_, column) => Array.ConvertAll(rows, row => row[column]))], new double[rows.Length]);
    }

    public override Partial Merge(Partial other)
    {
        Rows.AddRange(((PickedRows)other).Rows);
        return this;
    }
}
