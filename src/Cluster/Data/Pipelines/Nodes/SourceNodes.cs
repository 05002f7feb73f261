using System.Text.Json;
using Cluster.Sql;

namespace Cluster.Data.Pipelines;

/// <summary>What a source reads.</summary>
internal sealed record SourceSettings
{
    /// <summary>Precedes a table's name among the paths of a job.</summary>
    public const string TablePrefix = "table:";

    public required string Path { get; init; }

    /// <summary>The encoding of files without a byte-order mark, or null.</summary>
    public string? Encoding { get; init; }

    /// <summary>How CSV files were written; null for other files.</summary>
    public CsvOptions? Csv { get; init; }

    /// <summary>Whether the files are Parquet, not text.</summary>
    public bool IsParquet { get; init; }

    /// <summary>The table's name; null for files.</summary>
    public string? Table { get; init; }

    /// <summary>The table's version; null for the latest.</summary>
    public long? Version { get; init; }

    public string Write() => JsonSerializer.Serialize(this);
}

/// <summary>A node that reads files. The silos have the readers.</summary>
internal interface ISourceNode
{
    SourceSettings Settings { get; }

    /// <summary>The query whose result is read, or null. Only the client knows it: see <see cref="QuerySources"/>.</summary>
    SqlQuery? Query { get; }

    /// <summary>The query's columns that fill decimals.</summary>
    string[] DecimalColumns { get; }
}

/// <summary>A dataset that is read from files.</summary>
internal abstract class SourceNode<T>(NodeParts parts) : Node<T>(parts), ISourceNode
{
    public SourceSettings Settings { get; } = JsonSerializer.Deserialize<SourceSettings>(parts.Settings!)!;

    public SqlQuery? Query { get; init; }

    public string[] DecimalColumns => RowMapper<T>.DecimalColumns;

    public override void Connect(Flow flow, Receiver<T> next) => flow.Read(this, next);
}

/// <summary>The lines of text files.</summary>
internal sealed class TextNode(NodeParts parts) : SourceNode<string>(parts);

/// <summary>The records of CSV files.</summary>
internal sealed class CsvNode<T>(NodeParts parts) : SourceNode<T>(parts);

/// <summary>The records of Parquet files.</summary>
internal sealed class ParquetNode<T>(NodeParts parts) : SourceNode<T>(parts);

/// <summary>The rows of a table.</summary>
internal sealed class TableNode<T>(NodeParts parts) : SourceNode<T>(parts);

/// <summary>The records of JSON Lines files.</summary>
internal sealed class JsonNode<T>(NodeParts parts) : SourceNode<T>(parts);
