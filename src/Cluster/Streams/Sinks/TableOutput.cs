using System.Text.Json.Serialization;

namespace Cluster.Streams;

/// <summary>A sink that appends one row per item to a Delta Lake table, exactly once. It merges its small files as it runs.</summary>
/// <param name="Table">The table's name. A missing table is created with a column for each property of the items.</param>
/// <param name="PartitionBy">The partition columns of a new table. An existing table keeps its own.</param>
public sealed record TableOutput<T>(string Table, IReadOnlyList<string>? PartitionBy = null) : StreamSink<T>, ITableOutput;

/// <summary>
/// A sink that keeps one row per key in a Delta Lake table. An item replaces the row with its key, and a retracted key is deleted. Each
/// epoch is one commit.
/// </summary>
/// <param name="Table">The table's name. A missing table is created with a column for each property of the items.</param>
/// <param name="Keys">The columns that identify a row.</param>
/// <param name="PartitionBy">The partition columns of a new table. An existing table keeps its own.</param>
public sealed record KeyedTableOutput<T>(string Table, IReadOnlyList<string> Keys, IReadOnlyList<string>? PartitionBy = null)
    : StreamSink<T>, ITableOutput
{
    /// <summary>
    /// Whether to enable deletion vectors for the table, so that a commit marks the replaced rows instead of rewriting their files. Older
    /// readers of Delta Lake refuse such a table. The table keeps the setting.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DeletionVectors { get; init; }
}

/// <summary>Keeps a copy of each table of a <see cref="PostgresTables"/>, under these names.</summary>
internal sealed record MirrorOutput(string[] Tables) : StreamSink<RowChange<DatabaseRow>>
{
    /// <inheritdoc cref="KeyedTableOutput{T}.DeletionVectors"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DeletionVectors { get; init; }

    /// <summary>The schemas whose other tables are copied too, including those that are created later.</summary>
    public string[] Schemas { get; init; } = [];

    /// <summary>The copies that were removed, and that the schemas must not bring back.</summary>
    public string[] Removed { get; init; } = [];

    /// <summary>For each copy, the last request to fill it from a new snapshot.</summary>
    public SnapshotRequest[] Requests { get; init; } = [];

    /// <summary>The name of the source's connection string, which the copies record.</summary>
    public string Database { get; init; } = "";

    /// <summary>The beginning of the name of each copy that AS does not name.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The tables and columns that are never copied.</summary>
    public NamePattern[] Excluded { get; init; } = [];

    /// <summary>Whether columns are left out if their names suggest secrets, except for the <see cref="Included"/>.</summary>
    public bool LeavesOutSecrets { get; init; }

    public NamePattern[] Included { get; init; } = [];

    /// <summary>What the statements found to leave out. It may be renamed before the stream first sees it.</summary>
    public LeftOutName[] LeftOut { get; init; } = [];

    /// <summary>The copies that statements have created for the schemas. A source may be gone before the stream first sees it.</summary>
    public FoundCopy[] Found { get; init; } = [];
}

/// <summary>The name of a copy, and the name and the ID of its source.</summary>
internal sealed record FoundCopy(string Name, string Source, uint Id);

/// <summary>Tables of a schema, or their columns. A <c>*</c> in either name matches any string.</summary>
internal sealed record NamePattern(string Schema, string Table, string? Column);

/// <summary>A table or a column that stays out of the copies under any later name.</summary>
/// <param name="Table">The table's ID.</param>
/// <param name="Number">The column's number, 0 for the whole table, or -1 if only its name is known.</param>
/// <param name="Column">A name that the column has had.</param>
/// <param name="IsGuess">Whether only its name suggested a secret.</param>
internal sealed record LeftOutName(uint Table, int Number = 0, string? Column = null, bool IsGuess = false);

/// <summary>Asks for a new snapshot of one copy. If <paramref name="SkipsRows"/>, rows that do not fit are then left out.</summary>
internal sealed record SnapshotRequest(string Table, Guid Id, bool SkipsRows = false);

/// <summary>A <see cref="TableOutput{T}"/> of any item type.</summary>
internal interface ITableOutput
{
    string Table { get; }

    IReadOnlyList<string>? PartitionBy { get; }

    /// <summary>Null if rows are only appended.</summary>
    IReadOnlyList<string>? Keys => null;

    bool DeletionVectors => false;
}
