using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>The subset of Delta Lake that Cluster supports. Any other feature is rejected with an error that names it.</summary>
internal static partial class TableSubset
{
    public const string Vectors = "deletionVectors";

    /// <summary>
    /// A feature that only writers must know, so that other engines can read the table but not change it. deltalake 1.5 claims to know
    /// deletion vectors, but its vacuum deletes them, and its compaction brings marked rows back.
    /// </summary>
    public const string VectorGuard = "clusterDeletionVectors";

    private const string LocalTimes = "timestampNtz";
    private const int ReaderWithFeatures = 3;
    private const int WriterWithFeatures = 7;
    private static readonly string[] FeaturesOfWriter2 = ["appendOnly", "invariants"];
    private static readonly string[] WriterFeatures = [LocalTimes, Vectors, VectorGuard, "vacuumProtocolCheck", .. FeaturesOfWriter2];

    /// <summary>A table can allow variants without having one. The schema's check refuses the type.</summary>
    private static readonly string[] ReaderFeatures =
    [
        LocalTimes, "vacuumProtocolCheck", "columnMapping", Vectors, "v2Checkpoint", "typeWidening", "typeWidening-preview",
        "variantType", "variantType-preview", "variantShredding", "variantShredding-preview",
    ];

    /// <summary>Returns the lowest protocol that supports a schema and keeps the features of the earlier protocol.</summary>
    public static ProtocolAction ProtocolFor(TableSchema schema, ProtocolAction? earlier)
    {
        var hasLocalTimes = schema.Columns.Any(column => $"\"{column.Type}\"".Contains("\"timestamp_ntz\"", StringComparison.Ordinal));
        return hasLocalTimes ? WithFeature(earlier, LocalTimes) : earlier ?? new(1, 2);
    }

    public static ProtocolAction WithVectors(ProtocolAction? earlier)
    {
        var protocol = WithFeature(earlier, Vectors);
        return protocol with { WriterFeatures = [.. protocol.WriterFeatures!.Union([VectorGuard])] };
    }

    /// <summary>Adds a feature that both readers and writers must know.</summary>
    public static ProtocolAction WithFeature(ProtocolAction? earlier, string feature) => new(
        ReaderWithFeatures, WriterWithFeatures, [.. (earlier?.ReaderFeatures ?? []).Union([feature])],
        [.. (earlier?.WriterFeatures ?? FeaturesOfWriter2).Union([feature])]);

    /// <summary>Returns a table's schema, or throws if Cluster cannot read the table.</summary>
    public static TableSchema SchemaOf(string location, LogState state)
    {
        if (state is not { Protocol: { } protocol, Metadata: { SchemaString: { } text } metadata })
            throw new TableException($"The log of the table at {location} has no protocol or no schema. Restore it from a copy.");

        var unknown = string.Join(", ", (protocol.ReaderFeatures ?? []).Except(ReaderFeatures));
        var feature = protocol.MinReaderVersion > ReaderWithFeatures ? $"reader version {protocol.MinReaderVersion}"
            : unknown.Length > 0 ? $"the feature {unknown}"
            : state.ColumnMapping is not (null or "name" or "id") ? $"column mapping by {state.ColumnMapping}"
            : metadata.Format.Provider != "parquet" ? $"data files in the format {metadata.Format.Provider}"
            : null;
        if (feature is not null)
            throw Unreadable(location, feature);

        try
        {
            var schema = new TableSchema(TableTypes.FieldsOf(text, isMapped: state.ColumnMapping is not null), []);
            schema.ThrowIfUnknownType();
            return schema with
            {
                PartitionColumns = Array.ConvertAll(metadata.PartitionColumns ?? [], name =>
                    schema.Find(name) is { IsNested: false, Type: not "binary" } column
                        ? column.Name
                        : throw new TableException($"Its partition column '{name}' is binary, nested or missing, which is not supported.")),
            };
        }
        catch (Exception e) when (e is TableException or JsonException or InvalidOperationException)
        {
            throw new TableException($"The schema of the table at {location} cannot be read. {e.Message}", e);
        }
    }

    /// <summary>Returns a file's value in a partition column. An empty string in the log means null.</summary>
    public static string? PartitionValue(string location, TableColumn column, AddAction file)
    {
        var name = column.StoredName ?? column.Name;
        var text = file.PartitionValues?.FirstOrDefault(entry => entry.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
        return string.IsNullOrEmpty(text) ? null
            : column.Type != "timestamp" || IsUtc(text, file) ? text
            : throw Unreadable(location, $"partition times without a time zone ({column.Name}={text})");
    }

    public static void ThrowIfOutside(string location, IEnumerable<LogAction> actions)
    {
        foreach (var path in actions.Select(action => action.Add?.Path ?? action.Remove?.Path).OfType<string>())
        {
            if (Scheme().IsMatch(path) || Uri.UnescapeDataString(path).Split('/', '\\').Any(part => part is "" or "." or ".."))
                throw Unreadable(location, $"absolute paths or files outside its folder ({path})");
        }
    }

    public static void ThrowIfUnwritable(TableSnapshot table)
    {
        var protocol = table.State.Protocol!;
        var unknown = string.Join(", ", (protocol.WriterFeatures ?? []).Union(protocol.ReaderFeatures ?? []).Except(WriterFeatures));
        var feature = protocol.MinWriterVersion is > 2 and not WriterWithFeatures ? $"writer version {protocol.MinWriterVersion}"
            : unknown.Length > 0 ? $"the feature {unknown}"
            : table.State.ColumnMapping is not null ? "column mapping"
            : table.State.Metadata!.SchemaString!.Contains("\"delta.invariants\"", StringComparison.Ordinal) ? "invariants"
            : table.Schema.Columns.Any(column => VoidType().IsMatch(column.Type)) ? "the type void"
            : table.Schema.Columns.Any(column => column.IsNested && (!column.IsNullable || NotNull().IsMatch(column.Type)))
                ? "NOT NULL in a nested column"
            : null;
        if (feature is not null)
        {
            throw new TableException(
                $"The table at {table.Location} uses {feature}, so Cluster can only read it. Change it with the engine that created it.");
        }
    }

    public static TableException Unreadable(string location, string feature) => new(
        $"The table at {location} uses {feature}, which Cluster does not support. Copy it to a plain table with the engine that wrote it.");

    [GeneratedRegex("^[A-Za-z][A-Za-z0-9+.-]*:")]
    private static partial Regex Scheme();

    /// <summary>Spark writes zoneless times in its session's zone, which the log omits. deltalake writes UTC with six decimals.</summary>
    private static bool IsUtc(string time, AddAction file) =>
        time.EndsWith('Z') || (SixPlaces().IsMatch(time) && !SparkFile().IsMatch(file.Path));

    [GeneratedRegex(@"\.[0-9]{6}$")]
    private static partial Regex SixPlaces();

    /// <summary>In a partition, Spark's files end like .c000.snappy.parquet, and deltalake's like -c000.snappy.parquet.</summary>
    [GeneratedRegex(@"\.c[0-9]{3,}\.[^/]*$")]
    private static partial Regex SparkFile();

    [GeneratedRegex("^void$|[Tt]ype\":\"void\"")]
    private static partial Regex VoidType();

    [GeneratedRegex("\"(nullable|containsNull|valueContainsNull)\":false")]
    private static partial Regex NotNull();
}
