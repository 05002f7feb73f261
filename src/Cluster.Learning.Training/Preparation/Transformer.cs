namespace Cluster.Learning.Training;

/// <summary>Makes new columns from those of a block, row by row.</summary>
internal abstract record Transformer
{
    /// <summary>Returns the block with transformed columns. The rows and the target are unchanged.</summary>
    public FeatureBlock Transform(FeatureBlock block) => block.Columns.Length == Inputs
        ? block with { Columns = TransformColumns(block.Columns, block.FirstRow) }
        : throw new ArgumentException($"These rows have {block.Columns.Length} columns; {Inputs} were seen before.", nameof(block));

    /// <summary>The number of columns that the transformer was fitted on.</summary>
    protected abstract int Inputs { get; }

    /// <summary>Makes the new columns.</summary>
    /// <param name="columns">The old ones.</param>
    /// <param name="firstRow">Number of their first row, for errors.</param>
    protected abstract double[][] TransformColumns(double[][] columns, long firstRow);
}
