using System.Text.Json.Serialization;
using Cluster.Data;
using Cluster.Sql.Protocol;

namespace Cluster.Streams;

/// <summary>A column of a SQL stream's source or sink, with its type as DuckDB writes it.</summary>
internal sealed record SqlField(string Name, string Type)
{
    /// <inheritdoc cref="DatabaseColumn.SourceType"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SourceType { get; init; }
}

/// <summary>A JSON object without line feeds. DuckDB reads it into the columns of its source without changing a value.</summary>
internal readonly record struct SqlEvent(ReadOnlyMemory<byte> Json);

/// <summary>Streams store these numbers.</summary>
internal enum SqlSourceKind
{
    Json,
    Csv,
    Text,
    Kafka,
    Pushed,
    Table,
    Postgres,
    View,
}

/// <summary>The source of a SQL stream.</summary>
/// <param name="Kind">The kind of source.</param>
/// <param name="Name">The path, the topic, the pushed input or the table.</param>
internal sealed record SqlSource(SqlSourceKind Kind, string Name) : StreamSource<SqlEvent>
{
    /// <summary>Without columns, the source gives every JSON object as it is, so that columns can be inferred.</summary>
    public SqlField[] Columns { get; init; } = [];

    public bool IsInferred { get; init; }

    /// <summary>
    /// The inferred columns and struct fields that the query uses whole, so that a new field in them would change its result. An empty name
    /// stands for the record.
    /// </summary>
    public string[] Whole { get; init; } = [];

    /// <summary>The name of the connection string of Kafka or PostgreSQL.</summary>
    public string? Server { get; init; }

    /// <summary>The encoding applies to all kinds of files.</summary>
    public CsvOptions Options { get; init; } = new();

    /// <summary>The option <c>exclude</c> of a mirror's source, until the statement has put it in the plan.</summary>
    [JsonIgnore]
    public string[] Excluded { get; init; } = [];

    /// <summary>The option <c>include</c>, likewise.</summary>
    [JsonIgnore]
    public string[] Included { get; init; } = [];

    /// <summary>The columns as <c>read_json</c> takes them.</summary>
    [JsonIgnore]
    public string ReadJsonColumns =>
        $"{{{string.Join(", ", Columns.Select(column => $"{SqlText.Quoted(column.Name)}: {SqlText.Quoted(column.Type)}"))}}}";
}
