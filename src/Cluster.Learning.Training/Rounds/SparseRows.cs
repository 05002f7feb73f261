namespace Cluster.Learning.Training;

/// <summary>Features that are zero in most rows, stored as compressed sparse rows.</summary>
/// <param name="Width">The number of features.</param>
/// <param name="Starts">Where each row starts in the other two arrays, followed by their length.</param>
/// <param name="Indices">The feature of each value, from 0 to below <paramref name="Width"/>, ascending within a row.</param>
/// <param name="Values">The values, all finite and positive.</param>
internal sealed record SparseRows(int Width, int[] Starts, int[] Indices, double[] Values)
{
    /// <summary>The memory that the rows take.</summary>
    public long Bytes => (4L * Starts.Length) + (12L * Values.Length);

    /// <summary>The features that are not zero in a row.</summary>
    public ReadOnlySpan<int> IndicesOf(int row) => Indices.AsSpan(Starts[row]..Starts[row + 1]);

    /// <summary>The values of those features.</summary>
    public ReadOnlySpan<double> ValuesOf(int row) => Values.AsSpan(Starts[row]..Starts[row + 1]);

    /// <summary>These features, followed by other features of the same rows.</summary>
    public SparseRows Append(SparseRows other)
    {
        var (indices, values) = (new List<int>(), new List<double>());
        for (var row = 0; row < Starts.Length - 1; row++)
        {
            indices.AddRange(IndicesOf(row));
            foreach (var index in other.IndicesOf(row))
                indices.Add(Width + index);
            values.AddRange(ValuesOf(row));
            values.AddRange(other.ValuesOf(row));
        }
        return new SparseRows(Width + other.Width, [.. Starts.Zip(other.Starts, (one, two) => one + two)], [.. indices], [.. values]);
    }

    /// <summary>The features as dense columns.</summary>
    public double[][] ToColumns()
    {
        double[][] columns = [.. Enumerable.Range(0, Width).Select(_ => new double[Starts.Length - 1])];
        for (var row = 0; row < Starts.Length - 1; row++)
        {
            for (var i = Starts[row]; i < Starts[row + 1]; i++)
                columns[Indices[i]][row] = Values[i];
        }
        return columns;
    }
}
