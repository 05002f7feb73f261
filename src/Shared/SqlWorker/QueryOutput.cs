namespace Cluster.Sql.Protocol;

/// <summary>A request to write a query's rows to files. The response is <see cref="WrittenRows"/>. Both are sent as JSON.</summary>
internal sealed record QueryOutput
{
    public const string Parquet = "parquet";
    public const int MaxPartitions = 10_000;
    public const int GroupRows = 122_880;
    public const long DefaultFileBytes = MaxFileBytes / 2;

    /// <summary>Changing a row rewrites its file, so a larger one is divided.</summary>
    public const long MaxFileBytes = 128_000_000;

    /// <summary>The folder that the worker creates, with the complete files. It is on the file system of the worker's own folder.</summary>
    public string Folder { get; init; } = "";

    /// <summary>The format of a single file, by DuckDB's name, or null for the data files of a table.</summary>
    public string? Format { get; init; }

    /// <summary>Further options of DuckDB's <c>COPY</c> for a single file.</summary>
    public IReadOnlyDictionary<string, string> Options { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether the rows of a single file are sorted by all columns, unless the query sorts them.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>The statement's list of column names, or none.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The columns of an existing table, with SQL types. None for a new table, which gets the query's columns.</summary>
    public IReadOnlyList<TargetColumn> Into { get; init; } = [];

    public ColumnMatching Matching { get; init; }

    public IReadOnlyList<string> PartitionBy { get; init; } = [];

    /// <summary>The size after which a table's next data file begins.</summary>
    public long FileBytes { get; init; } = DefaultFileBytes;

    /// <summary>Whether a table without partitions gets a single data file, with the rows in the query's order.</summary>
    public bool KeepsOrder { get; init; }
}

/// <summary>How the columns of a query are assigned to those of an existing table.</summary>
internal enum ColumnMatching
{
    ByPosition,

    /// <summary>By position, for a <c>VALUES</c> list: each value is converted to its column's type separately.</summary>
    Values,
    ByName,

    /// <summary>By name, without the columns that the table lacks.</summary>
    KnownNames,
}

/// <summary>A column of a table, with the type that its data files have.</summary>
internal sealed record TargetColumn(string Name, string Type, bool IsNullable)
{
    /// <summary>The column's own type, if the files hold its values as text.</summary>
    public string? Declared { get; init; }

    /// <inheritdoc cref="WrittenColumn.SourceType"/>
    public string? SourceType { get; init; }

    /// <summary>The type that a value must fit.</summary>
    internal string ValueType => Declared ?? Type;
}

/// <summary>The result of a worker's write.</summary>
/// <param name="Files">The files. A table gets no empty ones.</param>
/// <param name="Columns">The columns of a new table.</param>
/// <param name="Warnings">Conversions that the user may not expect.</param>
internal sealed record WrittenRows(IReadOnlyList<WrittenFile> Files, IReadOnlyList<WrittenColumn> Columns, IReadOnlyList<string> Warnings);

/// <summary>A column, or a part of a nested one. Its type is one of Delta Lake's, or array, map or struct with children.</summary>
internal sealed record WrittenColumn(string Name, string Type, IReadOnlyList<WrittenColumn> Children)
{
    /// <inheritdoc cref="TargetColumn.Declared"/>
    public string? Declared { get; init; }

    /// <summary>The <see cref="Protocol.SourceType"/> of a column that comes from a copy.</summary>
    public string? SourceType { get; init; }
}

/// <summary>A file, by its path from <see cref="QueryOutput.Folder"/>. Values are in DuckDB's notation, by column name.</summary>
internal sealed record WrittenFile(string Path, long Rows)
{
    public IReadOnlyDictionary<string, string?> Partition { get; init; } = new Dictionary<string, string?>();

    public IReadOnlyDictionary<string, WrittenRange> Ranges { get; init; } = new Dictionary<string, WrittenRange>();
}

/// <summary>The statistics of a column in one file. Null means unknown.</summary>
internal sealed record WrittenRange(string? Min, string? Max, long? Nulls);
