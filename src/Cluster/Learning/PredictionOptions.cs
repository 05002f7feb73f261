namespace Cluster.Learning;

/// <summary>Options for a file of predictions.</summary>
public sealed class PredictionOptions
{
    /// <summary>Gets the columns to copy to the output, such as IDs. The default, null, copies all columns of the table.</summary>
    public IReadOnlyList<string>? Keep { get; init; }

    /// <summary>
    /// Gets whether strings such as <c>=1+1</c> and <c>007</c> get a leading apostrophe, so that a spreadsheet keeps them as text. Other
    /// programs read the apostrophe as data. Parquet output is never escaped.
    /// </summary>
    public bool EscapeFormulas { get; init; }
}
