using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;
using Cluster.Sql.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// The rows of a view as JSON lines, with their types in SQL. An item without properties is a row with the column <c>Value</c>.
/// </summary>
internal sealed class ViewFormat<T> : ItemFormat<T>
{
    /// <summary>Deeper values stay JSON, since a record may hold records of its own type.</summary>
    private const int MaxDepth = 4;

    private readonly JsonSerializerOptions _options = new(EventJson.CreateExact()) { Converters = { new DecimalAsText() } };
    private readonly bool _isRow;

    public ViewFormat()
    {
        _options.MakeReadOnly();
        _isRow = IsRow(_options);
        var columns = _options.GetTypeInfo(_isRow ? typeof(T) : typeof(Cell)).Properties.Where(property => property.Get is not null);
        var types = columns.Select(column => $"{SqlText.Quoted(column.Name)}: {SqlText.Quoted(SqlTypeOf(column.PropertyType, 0))}");
        Columns = $"{{{string.Join(", ", types)}}}";
    }

    /// <inheritdoc cref="Protocol.ViewRows.Columns"/>
    public string Columns { get; }

    public static List<T> Read(ReadOnlySpan<byte> lines)
    {
        var rows = new List<T>();
        var isRow = typeof(T) == typeof(JsonElement) || IsRow(EventJson.Shared);
        for (var reader = new Utf8JsonReader(lines, new JsonReaderOptions { AllowMultipleValues = true }); reader.Read();)
        {
            rows.Add(isRow
                ? JsonSerializer.Deserialize<T>(ref reader, EventJson.Shared)!
                : JsonSerializer.Deserialize<Cell>(ref reader, EventJson.Shared)!.Value);
            JsonCopy<T>.ThrowIfChanged(rows[^1]);
        }

        return rows;
    }

    public override void Write(RowWriter to, T item)
    {
        to.Write(
            _isRow ? JsonSerializer.SerializeToUtf8Bytes(item, _options) : JsonSerializer.SerializeToUtf8Bytes(new Cell(item), _options));
        to.Write((byte)'\n');
    }

    private static bool IsRow(JsonSerializerOptions options) => options.GetTypeInfo<T>().Kind == JsonTypeInfoKind.Object;

    private string SqlTypeOf(Type type, int depth) => Type.GetTypeCode(type) switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } value => SqlTypeOf(value, depth),
        _ when type.IsEnum => "VARCHAR",
        TypeCode.Boolean => "BOOLEAN",
        >= TypeCode.SByte and <= TypeCode.Int64 => "BIGINT",
        TypeCode.UInt64 => "UBIGINT",
        TypeCode.Single or TypeCode.Double => "DOUBLE",
        TypeCode.Decimal => ViewFile.AnyDecimal,
        TypeCode.DateTime => "TIMESTAMP",
        _ when type == typeof(DateTimeOffset) => "TIMESTAMPTZ",
        _ when type == typeof(DateOnly) => "DATE",
        _ when type == typeof(TimeOnly) => "TIME",
        _ when type == typeof(Guid) => "UUID",
        _ => _options.GetTypeInfo(type) switch
        {
            { Kind: JsonTypeInfoKind.None } => "VARCHAR",
            { Kind: JsonTypeInfoKind.Enumerable } list when depth < MaxDepth => $"{SqlTypeOf(list.ElementType!, depth + 1)}[]",
            { Kind: JsonTypeInfoKind.Object, Properties.Count: > 0 } record when depth < MaxDepth =>
                "STRUCT("
                    + string.Join(
                        ", ",
                        record.Properties.Select(field => $"{SqlText.Identifier(field.Name)} {SqlTypeOf(field.PropertyType, depth + 1)}"))
                    + ")",
            _ => "JSON",
        },
    };

    private sealed record Cell([property: JsonRequired] T Value);

    /// <summary>DuckDB reads a JSON number with a fraction as a double, which would round it.</summary>
    private sealed class DecimalAsText : JsonConverter<decimal>
    {
        public override decimal Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            decimal.Parse(reader.GetString()!, CultureInfo.InvariantCulture);

        public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
    }
}
