using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Tables;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>
/// The <see cref="DatabaseRow.Layout"/> of an event without values: what the sink must know of a copy's following rows. The copy keeps
/// the last one in a setting.
/// </summary>
/// <param name="Columns">The columns of the rows.</param>
/// <param name="Keys">How many of the first columns are the key. Without a key, an old row has all columns.</param>
internal sealed record CopyHeading(DatabaseColumn[] Columns, int Keys)
{
    /// <summary>It is empty in a table that is no longer a copy.</summary>
    public const string Setting = "cluster.mirror.layout";

    /// <summary>The warning for the rows that readers see.</summary>
    public const string WarningSetting = "cluster.mirror.warning";

    private static readonly JsonSerializerOptions Compact = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    /// <summary>Whether the source announces each decimal that gains digits. A copy that 0.4.0 stored may have rounded instead.</summary>
    public bool FollowsDigits { get; init; }

    public CopyPhase Phase { get; init; }

    public string? Warning { get; init; }

    /// <summary>In an event: the condition for rows to delete.</summary>
    public string? Removes { get; init; }

    /// <summary>In an event: a comparison to make.</summary>
    public CopyChecksum? Checksum { get; init; }

    /// <summary>In the setting: whether the staged files have these columns, and the table has yet to get them.</summary>
    public bool IsRedefined { get; init; }

    /// <summary>In the setting: why the sink has stopped the copy.</summary>
    public string? Problem { get; init; }

    [JsonIgnore]
    public bool TakesChanges => Phase is CopyPhase.Following or CopyPhase.Filling;

    public static CopyHeading Of(MirroredTable copy) =>
        new(copy.TakesChanges ? copy.Shape!.Layout : [], copy.TakesChanges ? copy.Shape!.Keys : 0)
        {
            FollowsDigits = true,
            Phase = copy.Phase,
            Warning = copy.Warning,
        };

    public static CopyHeading? Parse(string? json) => string.IsNullOrEmpty(json) ? null : JsonSerializer.Deserialize<CopyHeading>(json);

    /// <exception cref="Formats.TableException">No table can have these columns.</exception>
    public static TableSchema SchemaOf(DatabaseColumn[] columns, IReadOnlyList<string> partitionBy)
    {
        var fields = TableFields.Of(columns.OrderBy(column => column.Number).Select(column => new SqlField(column.Name, column.Type)));
        return WithTypes(TableRecords.SchemaFor(typeof(string[]), partitionBy, null, fields), columns);
    }

    /// <summary>Says what the text in each column means, which changes no file. A column that is not given is plain text.</summary>
    public static TableSchema WithTypes(TableSchema schema, DatabaseColumn[] columns) => schema with
    {
        Columns =
        [
            .. from column in schema.Columns
               let source = Array.Find(columns, one => one.Name == column.Name && column.Type == "string")
               select column with
               {
                   DeclaredType = source?.Type is "UUID" or "TIME" ? source.Type : null,
                   SourceType = source?.Type == "VARCHAR" ? source.SourceType : null,
               },
        ],
    };

    public string Write() => JsonSerializer.Serialize(this, Compact);
}
