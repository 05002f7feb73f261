using System.Text.Json.Serialization;

namespace Cluster.Streams;

/// <summary>Streams store these numbers.</summary>
internal enum SqlSinkKind
{
    Json,
    Csv,
    Table,
    Kafka,
    Postgres,

    /// <summary>A table whose rows are replaced and deleted by their keys.</summary>
    KeyedTable,
}

/// <summary>Where a SQL stream writes. Each item is a row of the result, as a JSON object with the columns in order.</summary>
/// <param name="Kind">The kind of sink.</param>
/// <param name="Name">The path, the table or the topic.</param>
internal sealed record SqlSink(SqlSinkKind Kind, string Name) : StreamSink<string>
{
    /// <summary>The columns that are written. <see cref="ChangeColumn"/> is the last one.</summary>
    public SqlField[] Columns { get; init; } = [];

    /// <summary>The name of a connection string.</summary>
    public string? Server { get; init; }

    public string[] Keys { get; init; } = [];

    public string[] PartitionBy { get; init; } = [];

    /// <summary>The column that is 1 for a row that entered the result, and -1 for one that left it.</summary>
    public string? ChangeColumn { get; init; }

    /// <summary>Whether the sink takes the rows that leave the result.</summary>
    [JsonIgnore]
    public bool TakesRemovals => ChangeColumn is not null || (Kind is SqlSinkKind.Postgres or SqlSinkKind.KeyedTable && Keys.Length > 0);

    [JsonIgnore]
    public bool IsTable => Kind is SqlSinkKind.Table or SqlSinkKind.KeyedTable;
}
