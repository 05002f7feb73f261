using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Shared;

namespace Cluster.Sql.Protocol;

/// <summary>A query's inputs in stores. One silo lists them once, so that every part reads the same versions.</summary>
/// <remarks>
/// A worker knows a file by the name of its link, a relative path that every system allows: <c>store;//main/a.csv</c> for
/// <c>store://main/a.csv</c>. The name keeps the extension, the folders of partitions and, for the marks in errors, the length.
/// </remarks>
internal sealed class QueryInputs
{
    public const string LinkScheme = "store;";
    public const string PathScheme = "store:";

    private readonly Dictionary<string, string> _namesInAnyCase = new(StringComparer.OrdinalIgnoreCase);
    private byte[]? _bytes;

    /// <summary>The files by the names of their links.</summary>
    public Dictionary<string, PinnedFile> Files { get; init; } = [];

    /// <summary>The links of the files in each folder or glob, by its <see cref="PlainName"/>.</summary>
    public Dictionary<string, string[]> Listings { get; init; } = [];

    public List<PinnedTable> Tables { get; init; } = [];

    public static bool IsLink(string name) => name.StartsWith(LinkScheme, StringComparison.Ordinal);

    public static string PlainName(string path) => LinkScheme + path[PathScheme.Length..];

    /// <summary>Adds a file and returns the name of its link. If the query names a file twice, the first version holds.</summary>
    public string Pin(string path, PinnedFile file)
    {
        // DuckDB would expand a bracket as a glob, and read a1.csv instead of a[1].csv.
        var plain = PlainName(path);
        var name = string.Join('/', plain.Split('/').Select(WindowsNames.Escape)).Replace("[", "%5B", StringComparison.Ordinal);
        if (name != plain || (!_namesInAnyCase.TryAdd(name, name) && _namesInAnyCase[name] != name))
        {
            name = name.Insert(LinkScheme.Length, Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(path)), 0, 8));
            file = file with { Path = path };
        }

        Files.TryAdd(name, file);
        return name;
    }

    /// <summary>Returns the store path of a link or a listing. Returns other names as they are.</summary>
    public string PathOf(string name) =>
        Files.GetValueOrDefault(name)?.Path ?? (IsLink(name) ? PathScheme + name[LinkScheme.Length..] : name);

    /// <summary>Replaces the names of links in a message by their store paths.</summary>
    public string Show(string text) => !text.Contains(LinkScheme, StringComparison.Ordinal) ? text : Files
        .Where(file => file.Value.Path is not null)
        .Aggregate(text, (shown, file) => shown.Replace(file.Key, file.Value.Path, StringComparison.Ordinal))
        .Replace($"{LinkScheme}/", $"{PathScheme}/", StringComparison.Ordinal);

    /// <summary>The same inputs with empty tables.</summary>
    public QueryInputs WithoutRows() =>
        new() { Files = Files, Listings = Listings, Tables = Tables.ConvertAll(table => table with { Files = [] }) };

    /// <summary>Serializes the inputs, which must not change afterwards.</summary>
    public byte[] ToBytes() => _bytes ??= JsonSerializer.SerializeToUtf8Bytes(this);

    public static QueryInputs? Read(byte[]? bytes) => bytes is null or [] ? null : JsonSerializer.Deserialize<QueryInputs>(bytes);
}

/// <summary>A worker's request for files of its inputs.</summary>
/// <param name="Paths">The names of their links.</param>
/// <param name="Without">The columns of Parquet files that will not be read; null if only the footers will.</param>
internal sealed record FileFetch(string[] Paths, string[]? Without)
{
    /// <summary>Smaller files are fetched whole, since more requests would cost more than they save.</summary>
    public const long SparseBytes = 4 << 20;
}

/// <summary>One version of a file in a store.</summary>
internal sealed record PinnedFile(long Length, DateTimeOffset Modified, string Version)
{
    /// <summary>Its store path, if its link does not have the <see cref="QueryInputs.PlainName"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Path { get; init; }
}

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
}

/// <summary>A file of a table: its link, its number of rows if known, and its value for each partition column.</summary>
internal sealed record PinnedTableFile(string Path, long? Rows, string?[] Partition)
{
    /// <summary>See <see cref="PinnedTable.Position"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? FirstPosition { get; init; }

    /// <summary>The file's deletion vector, see <see cref="DeletedRows"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Deleted { get; init; }
}
