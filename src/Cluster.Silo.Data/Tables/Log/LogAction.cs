using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Cluster.Silo.Tables;

/// <summary>A line of a commit, or a row of a checkpoint. One property is set. The names are those of Delta Lake's protocol.</summary>
internal sealed record LogAction
{
    /// <summary>Marks an append that may have read other tables, but not its own.</summary>
    public const string Independent = "isIndependentAppend";

    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public JsonNode? CommitInfo { get; init; }

    public ProtocolAction? Protocol { get; init; }

    public MetadataAction? MetaData { get; init; }

    public TransactionAction? Txn { get; init; }

    public AddAction? Add { get; init; }

    public RemoveAction? Remove { get; init; }

    public SidecarAction? Sidecar { get; init; }

    /// <summary>Whether this describes a commit that has not read the table. deltalake gives only its mode.</summary>
    [JsonIgnore]
    public bool DescribesAppend => CommitInfo is JsonObject info
        && $"{info[Independent] ?? info["isBlindAppend"] ?? (info["operationParameters"] as JsonObject)?["mode"]}" is "true" or "Append";

    /// <summary>Describes a commit. Its ID makes the commit's bytes unique, so that a writer recognizes its own.</summary>
    public static LogAction Describing(string operation, long rows, bool isBlindAppend, DateTimeOffset now) => new()
    {
        CommitInfo = new JsonObject
        {
            ["timestamp"] = now.ToUnixTimeMilliseconds(),
            ["operation"] = operation,
            ["operationParameters"] = new JsonObject(),
            ["operationMetrics"] = new JsonObject { ["numOutputRows"] = $"{rows}" },
            ["isBlindAppend"] = isBlindAppend,
            ["engineInfo"] = "Cluster",
            ["txnId"] = $"{Guid.NewGuid()}",
        },
    };

    public static LogAction Adding(TableFile file, bool changesData, DateTimeOffset now)
    {
        var path = string.Join('/', file.Path.Split('/').Select(Uri.EscapeDataString)).Replace("%3D", "=", StringComparison.Ordinal);
        var add = new AddAction(path, file.Length, file.PartitionValues, now.ToUnixTimeMilliseconds(), changesData, file.Statistics);
        return new() { Add = add with { DeletionVector = file.Deleted } };
    }

    public static LogAction Removing(AddAction file, bool changesData, DateTimeOffset now) => new()
    {
        Remove = new(file.Path, now.ToUnixTimeMilliseconds(), changesData, true, file.PartitionValues, file.Size, file.DeletionVector),
    };
}

internal sealed record ProtocolAction(
    int MinReaderVersion, int MinWriterVersion, string[]? ReaderFeatures = null, string[]? WriterFeatures = null);

internal sealed record MetadataAction(
    string Id, FileFormat Format, string? SchemaString = null, string[]? PartitionColumns = null,
    IReadOnlyDictionary<string, string?>? Configuration = null, long? CreatedTime = null, string? Name = null, string? Description = null);

internal sealed record FileFormat(string Provider, IReadOnlyDictionary<string, string?>? Options = null);

/// <summary>A writer's progress, committed atomically with its files.</summary>
internal sealed record TransactionAction(string AppId, long Version, long? LastUpdated = null);

internal sealed record AddAction(
    string Path, long Size, IReadOnlyDictionary<string, string?>? PartitionValues = null, long ModificationTime = 0,
    bool DataChange = false, string? Stats = null, IReadOnlyDictionary<string, string?>? Tags = null,
    DeletionVector? DeletionVector = null);

internal sealed record RemoveAction(
    string Path, long? DeletionTimestamp = null, bool DataChange = false, bool? ExtendedFileMetadata = null,
    IReadOnlyDictionary<string, string?>? PartitionValues = null, long? Size = null, DeletionVector? DeletionVector = null);

/// <summary>A file with some of the actions of a version 2 checkpoint.</summary>
internal sealed record SidecarAction(string Path);
