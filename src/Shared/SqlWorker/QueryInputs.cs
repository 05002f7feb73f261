using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Shared;

namespace Cluster.Sql.Protocol;

/// <summary>A query's inputs in stores. One silo lists them once, so that every part reads the same versions.</summary>
internal sealed class QueryInputs
{
    private byte[]? _bytes;

    /// <summary>The files by store path.</summary>
    public Dictionary<string, PinnedFile> Files { get; init; } = [];

    /// <summary>The store paths of the files in each folder or glob.</summary>
    public Dictionary<string, string[]> Listings { get; init; } = [];

    public List<PinnedTable> Tables { get; init; } = [];

    /// <summary>The same inputs with empty tables.</summary>
    public QueryInputs WithoutRows() =>
        new() { Files = Files, Listings = Listings, Tables = Tables.ConvertAll(table => table with { Files = [] }) };

    /// <summary>Serializes the inputs, which must not change afterwards.</summary>
    public byte[] ToBytes() => _bytes ??= JsonSerializer.SerializeToUtf8Bytes(this);

    public static QueryInputs? Read(byte[]? bytes) => bytes is null or [] ? null : JsonSerializer.Deserialize<QueryInputs>(bytes);
}

/// <summary>A worker's request for files of its inputs.</summary>
/// <param name="Paths">Their store paths.</param>
/// <param name="Without">The columns of Parquet files that will not be read; null if only the footers will.</param>
internal sealed record FileFetch(string[] Paths, string[]? Without)
{
    /// <summary>Smaller files are fetched whole, since more requests would cost more than they save.</summary>
    public const long SparseBytes = 4 << 20;
}

/// <summary>One version of a file in a store.</summary>
internal sealed record PinnedFile(long Length, DateTimeOffset Modified, string Version);

/// <summary>One version of a catalog table, without the files that the query's filters rule out.</summary>
/// <param name="Name">Its name in the query's text.</param>
/// <param name="Columns">All its columns.</param>
/// <param name="Partitions">The columns whose values are in the log instead of the files.</param>
/// <param name="Files">Its files.</param>
internal sealed record PinnedTable(string Name, ResultColumn[] Columns, string[] Partitions, PinnedTableFile[] Files)
{
    /// <summary>The column that identifies a row of a table that is being changed: its file's number, followed by its own.</summary>
    public const string Position = "cluster position";

    public const int RowBits = 40;

    /// <summary>With column mapping, the name and type of each column in the files.</summary>
    public ResultColumn[]? Stored { get; init; }

    /// <summary>If the table identifies its columns by ID, the stored name for each ID.</summary>
    public Dictionary<int, string>? FieldIds { get; init; }

    /// <summary>Whether release 0.3.0 reads the table correctly.</summary>
    internal bool IsPlain => Stored is null && Array.TrueForAll(Files, file => file is { FirstPosition: null, Deleted: null });
}

/// <summary>A file of a table: its store path, its number of rows if known, and its value for each partition column.</summary>
internal sealed record PinnedTableFile(string Path, long? Rows, string?[] Partition)
{
    /// <summary>See <see cref="PinnedTable.Position"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? FirstPosition { get; init; }

    /// <summary>The file's deletion vector, see <see cref="DeletedRows"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Deleted { get; init; }
}
