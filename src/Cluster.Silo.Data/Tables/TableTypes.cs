using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Tables;

/// <summary>Builds and reads the types of <see cref="TableColumn"/>. A table's schema is a struct type.</summary>
internal static partial class TableTypes
{
    /// <summary>The keys of <see cref="TableColumn.DeclaredType"/> and <see cref="TableColumn.SourceType"/> in the metadata.</summary>
    private const string Declared = "cluster.type", Source = "cluster.source.type";

    public static string Array(string element) =>
        new JsonObject { ["type"] = "array", ["elementType"] = NodeOf(element), ["containsNull"] = true }.ToJsonString();

    public static string Map(string key, string value) =>
        new JsonObject { ["type"] = "map", ["keyType"] = NodeOf(key), ["valueType"] = NodeOf(value), ["valueContainsNull"] = true }
            .ToJsonString();

    public static string Struct(IEnumerable<TableColumn> columns)
    {
        var fields = columns.Select(column => new JsonObject
        {
            ["name"] = column.Name,
            ["type"] = NodeOf(column.Type),
            ["nullable"] = column.IsNullable,
            ["metadata"] = column.DeclaredType is { } declared ? new JsonObject { [Declared] = declared }
                : column.SourceType is { } source ? new JsonObject { [Source] = source }
                : [],
        });
        return new JsonObject { ["type"] = "struct", ["fields"] = new JsonArray([.. fields]) }.ToJsonString();
    }

    /// <summary>The fields of a struct type.</summary>
    public static TableColumn[] FieldsOf(string type, bool isMapped = false) =>
        JsonNode.Parse(type) is JsonObject root && root["fields"] is JsonArray fields
            ? [.. fields.Select(field => new TableColumn($"{field?["name"]}", TextOf(field?["type"]), $"{field?["nullable"]}" != "false")
            {
                StoredName = !isMapped ? null : (string?)field?["metadata"]?["delta.columnMapping.physicalName"]
                    ?? throw new TableException($"It uses column mapping, but the column '{field?["name"]}' has no physical name."),
                FieldId = isMapped ? (int?)field?["metadata"]?["delta.columnMapping.id"] : null,
                DeclaredType = isMapped ? null : DeclaredTypeOf(field),
                SourceType = TextOf(field?["type"]) == "string" && field?["metadata"]?[Source] is JsonValue source ? $"{source}" : null,
            })]
            : throw new TableException("A struct in the schema has no fields.");

    /// <summary>A type's fields, at any depth.</summary>
    public static IEnumerable<TableColumn> FieldsIn(string type, bool isMapped = false) => NodeOf(type) switch
    {
        JsonObject nested when nested.ContainsKey("fields") =>
            FieldsOf(type, isMapped).SelectMany(field => FieldsIn(field.Type, isMapped).Prepend(field)),
        JsonObject nested => nested.SelectMany(part => FieldsIn(TextOf(part.Value), isMapped)),
        _ => [],
    };

    public static (int Precision, int Scale)? AsDecimal(string type) => DecimalType().Match(type) is { Success: true, Groups: var parts }
        ? (int.Parse(parts[1].ValueSpan, CultureInfo.InvariantCulture), int.Parse(parts[2].ValueSpan, CultureInfo.InvariantCulture))
        : null;

    public static bool IsInteger(string type) => type is "byte" or "short" or "integer" or "long";

    /// <exception cref="TableException">The type is not supported.</exception>
    public static string ToSql(string type, string column, bool isMapped = false)
    {
        var nested = NodeOf(type) as JsonObject;
        return (nested is null ? type : $"{nested["type"]}") switch
        {
            "boolean" or "integer" or "float" or "double" or "date" when nested is null => type.ToUpperInvariant(),
            "byte" => "TINYINT",
            "short" => "SMALLINT",
            "long" => "BIGINT",
            "string" => "VARCHAR",
            "binary" => "BLOB",
            "timestamp" => "TIMESTAMP WITH TIME ZONE",
            "timestamp_ntz" => "TIMESTAMP",

            // Files omit such a column, so it is null. DuckDB gives an untyped NULL this type too.
            "void" => "INTEGER",
            "array" => $"{Part("elementType")}[]",
            "map" => $"MAP({Part("keyType")}, {Part("valueType")})",
            "struct" => $"STRUCT({string.Join(", ", FieldsOf(type, isMapped).Select(Field))})",
            _ when AsDecimal(type) is var (precision, scale) => $"DECIMAL({precision},{scale})",
            var other => throw new TableException($"The column '{column}' has the type '{other}', which Cluster does not support."),
        };

        string Part(string name) => ToSql(TextOf(nested?[name]), column, isMapped);

        string Field(TableColumn field) => $"{DoubleQuotes.Around(field.StoredName ?? field.Name)} {ToSql(field.Type, column, isMapped)}";
    }

    /// <summary>Ignores a declaration that does not fit the stored type, as after another engine has changed that type.</summary>
    private static string? DeclaredTypeOf(JsonNode? field) =>
        field?["metadata"]?[Declared] is JsonValue text && new SqlType($"{text}") is var declared
        && declared.AsStored() == ToSql(TextOf(field["type"]), $"{field["name"]}")
            ? declared.With(leaf => leaf.Text)
            : null;

    private static JsonNode NodeOf(string type) => type.StartsWith('{') ? JsonNode.Parse(type)! : JsonValue.Create(type);

    private static string TextOf(JsonNode? type) => type is JsonObject ? type.ToJsonString() : $"{type}";

    [GeneratedRegex(@"^decimal\( *([0-9]{1,2}) *, *([0-9]{1,2}) *\)$")]
    private static partial Regex DecimalType();
}
