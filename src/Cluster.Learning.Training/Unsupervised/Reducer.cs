using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>A model that was fitted without a target. As a step of a pipeline, it replaces all features with its own.</summary>
internal abstract record Reducer : Transformer
{
    /// <summary>Squares of larger numbers, summed over a table, could overflow.</summary>
    public const double Largest = 1e100;

    /// <summary>The names of the features that it makes, as in scikit-learn.</summary>
    public abstract string[] Names { get; }

    public static TableRange RangeOf(FeatureBlock block) =>
        new(block.Rows, Array.ConvertAll(block.Columns, column => ColumnRange.BoundsOf(column, block.FirstRow)), ColumnRange.Empty);

    public static void Check(FeatureBlock block) => Check(RangeOf(block));

    /// <exception cref="InvalidCellException">A feature is missing or infinite.</exception>
    /// <exception cref="TableException">A feature is too large.</exception>
    public static void Check(TableRange range)
    {
        range.CheckFeatures();
        if (range.Columns.Any(column => column.Smallest < -Largest || column.Largest > Largest))
            throw new TableException("A feature exceeds 1e100, which is too large for KMeans and PCA. Remove such rows.");
    }

    protected sealed override double[][] TransformColumns(double[][] columns, long firstRow)
    {
        var block = new FeatureBlock(firstRow, columns, columns[0]);
        if (block.Rows > 0)
            Check(block);
        return Reduce(block);
    }

    protected abstract double[][] Reduce(FeatureBlock block);
}
