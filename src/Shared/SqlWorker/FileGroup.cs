namespace Cluster.Sql.Protocol;

/// <summary>
/// Files of one layout, and how they are read with nothing left to detect: <c>SELECT Select FROM Function(Files, Options)</c>.
/// A table is the <c>UNION ALL</c> of its groups.
/// </summary>
/// <param name="Files">The names of the files.</param>
/// <param name="Function">The table function.</param>
/// <param name="Options">Its options as SQL text. Any subset of the files is read alike with them.</param>
/// <param name="Select">The table's columns, with the checks that fail for a value that the column's type would change.</param>
internal sealed record FileGroup(IReadOnlyList<string> Files, string Function, string Options, string Select = "*")
{
    /// <summary>The dialect of CSV files; null for other formats. Their options begin with <c>skip</c> and <c>header</c>.</summary>
    public CsvLines? Csv { get; init; }

    /// <summary>The catalog table whose files these are. Its schema then takes the place of the options and the select list.</summary>
    public string? Table { get; init; }

    /// <summary>Whether the files are Parquet files in a store that parts may divide with <see cref="Where"/>.</summary>
    public bool HasRowNumbers { get; init; }

    /// <summary>The condition that selects the rows, or fails for one that needs another reading; null for all rows.</summary>
    public string? Where { get; init; }

    /// <summary>What the files must be searched for before they are read; null if nothing.</summary>
    public LateSigns? Search { get; init; }
}

/// <summary>What changes the meaning of rows beyond the sample, although each value that a query reads fits its column.</summary>
/// <param name="Separator">In CSV, the field separator. The signs there are a row of totals, and a quote that swallows rows.</param>
/// <param name="Fields">The number of fields in a row; 0 if quotes are not in doubt.</param>
/// <param name="Keys">In JSON, the keys that must not occur in another case.</param>
internal sealed record LateSigns(char Separator, int Fields, IReadOnlyList<string> Keys);

/// <summary>The dialect of a CSV file.</summary>
/// <param name="Delimiter">Separates fields.</param>
/// <param name="Quote">Encloses a field.</param>
/// <param name="Escape">Precedes a quote within a quoted field.</param>
/// <param name="Comment">Begins a comment.</param>
/// <param name="Skip">The number of lines before the header, or before the first row if there is no header.</param>
/// <param name="HasHeader">Whether the first row has the names of the columns.</param>
/// <param name="HasQuotes">Whether the rows that were inspected have a quoted field. Later rows may have one in any case.</param>
internal sealed record CsvLines(char Delimiter, char? Quote, char? Escape, char? Comment, int Skip, bool HasHeader, bool HasQuotes);
