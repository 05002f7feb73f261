using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Cluster.Sql.Protocol;

/// <summary>The worker's analysis of a query that it has not run, used to distribute the query across silos.</summary>
/// <param name="Query">
/// The root of DuckDB's parse tree. Each file-backed table has its <see cref="TableFiles"/> in the property <see cref="Files"/>.
/// </param>
/// <param name="Columns">The columns of the result.</param>
/// <param name="Inputs">The names of all columns that the tables of the outermost FROM have, with repetitions.</param>
internal sealed record QueryAnalysis(JsonObject Query, IReadOnlyList<ResultColumn> Columns, IReadOnlyList<string> Inputs)
{
    /// <summary>The name of a custom property on table nodes in DuckDB's tree.</summary>
    public const string Files = "cluster files";

    private static readonly JsonSerializerOptions Options = new() { MaxDepth = QueryTree.MaxDepth };

    /// <summary>Why the analysis is incomplete, so that the query runs whole; null when it is complete.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Whether the whole query determines how its files are read, so that a subquery cannot be analyzed alone.</summary>
    public bool HasTargetTypes { get; init; }

    /// <summary>Whether a statement writes the rows. Writing is expensive enough to justify copying lines for the parts.</summary>
    public bool IsWritten { get; init; }

    /// <summary>Stays the same while the worker reuses this analysis, because the query and its files are unchanged.</summary>
    public Guid Id { get; init; }

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, Options);

    public static QueryAnalysis Read(byte[] bytes) => JsonSerializer.Deserialize<QueryAnalysis>(bytes, Options)!;
}

/// <summary>A column of a result.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type, as DuckDB writes it.</param>
internal sealed record ResultColumn(string Name, string Type)
{
    /// <inheritdoc cref="Protocol.SourceType.Text"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SourceType { get; init; }

    public override string ToString() => $"{Name} {Type}";
}

/// <summary>The files that make up a table.</summary>
/// <param name="Reader">The table function that reads them.</param>
/// <param name="Patterns">Names and globs as that function takes them.</param>
/// <param name="Files">The files that match, in the order in which they are read.</param>
/// <param name="Columns">The table's columns, or null if unknown.</param>
internal sealed record TableFiles(
    string Reader, IReadOnlyList<string> Patterns, IReadOnlyList<InputFile> Files, IReadOnlyList<ResultColumn>? Columns = null)
{
    /// <summary>
    /// The settings by which a part reads some of the files. Null where a part can instead filter the table by file name; empty where
    /// neither is certain to give the same rows, so that the table is not divided.
    /// </summary>
    public IReadOnlyList<FileGroup>? Groups { get; init; }

    /// <summary>An estimate of the share of <see cref="Bytes"/> that the query's columns take.</summary>
    public double UsedShare { get; init; } = 1;

    /// <summary>Whether all columns that the query names have types that are cheap to exchange.</summary>
    public bool CanPack { get; init; }

    /// <summary>Whether the files are text, which DuckDB reads many times slower than Parquet.</summary>
    [JsonIgnore]
    public bool IsText => Reader != "read_parquet";

    /// <summary>The length of all files together.</summary>
    [JsonIgnore]
    public long Bytes => Files.Sum(file => file.Bytes);
}

/// <summary>A file that a query reads.</summary>
/// <param name="Name">Its name, as DuckDB's column <c>filename</c> has it.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Rows">How many rows a Parquet file has; null when that is not known.</param>
internal sealed record InputFile(string Name, long Bytes, long? Rows = null);
