using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>
/// Checks JSON records against the columns of a source. DuckDB alone would round 1.5 into an integer, read decimals as doubles, drop the
/// offset of a timestamp, and give NULL for a name in another case. Such a record is refused or rewritten. Thread-safe.
/// </summary>
internal sealed class RecordCheck(SqlField[] columns, params string[] whole)
{
    private static readonly JsonWriterOptions Options =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private readonly FieldType? _record = columns.Length == 0 ? null : FieldType.Of(columns, whole);

    public FieldType[] Columns => _record?.Children ?? [];

    public static SqlEvent Write<TState>(TState state, Action<Utf8JsonWriter, TState> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, Options);
        writer.WriteStartObject();
        write(writer, state);
        writer.WriteEndObject();
        writer.Flush();
        return new SqlEvent(buffer.WrittenMemory);
    }

    /// <exception cref="JsonException">The record does not fit.</exception>
    public SqlEvent Parse(byte[] json) => Utf8.IsValid(json) && IsPlain(json) ? new SqlEvent(json) : Rewrite(json, null);

    /// <summary>Whether a record in valid UTF-8 is an event as it is.</summary>
    public bool IsPlain(ReadOnlySpan<byte> json) => _record is not null && PlainJson.Fits(json, _record);

    /// <summary>Rewrites a record with the columns' exact names, and with each value as a string that DuckDB casts exactly.</summary>
    /// <param name="json">The record.</param>
    /// <param name="folders">For each column, the value of its folder. As in a query, it replaces that of the record.</param>
    /// <exception cref="JsonException">The record does not fit.</exception>
    public SqlEvent Rewrite(ReadOnlyMemory<byte> json, string?[]? folders)
    {
        try
        {
            using var document = Utf8.IsValid(json.Span) ? JsonDocument.Parse(json) : throw new JsonException("It is not valid UTF-8.");
            var root = document.RootElement;
            return root.ValueKind != JsonValueKind.Object ? throw new JsonException("It is not a JSON object.")
                : _record is null ? Write(root, (to, all) => all.EnumerateObject().ToList().ForEach(member => member.WriteTo(to)))
                : Write(root, (to, record) => WriteFields(to, record, _record, folders));
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException($"It has a string that is not valid Unicode. {e.Message}", e);
        }
        catch (JsonException e) when (e.LineNumber is not null)
        {
            throw new JsonException($"It is not valid JSON. {e.Message.Split(" LineNumber: ")[0]}", e);
        }
    }

    private static void WriteFields(Utf8JsonWriter to, JsonElement value, FieldType type, string?[]? folders)
    {
        var fields = type.Children;
        var values = new JsonElement?[fields.Length];
        foreach (var member in value.EnumerateObject())
        {
            var name = member.Name;
            var index = Array.FindIndex(fields, one => one.Name == name) is >= 0 and var exact
                ? exact
                : Array.FindIndex(
                    fields, one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && !value.TryGetProperty(one.Utf8Name, out _));
            if (index >= 0)
                values[index] = values[index] is null ? member.Value : throw new JsonException($"It has {fields[index].Path} twice.");
            else if (type.IsWhole && member.Value.ValueKind != JsonValueKind.Null)
                throw new JsonException(type.Unknown(name));
        }

        for (var i = 0; i < fields.Length; i++)
        {
            if (folders?[i] is { } text)
            {
                to.WriteString(fields[i].Utf8Name, text);
            }
            else if (values[i] is { } found)
            {
                to.WritePropertyName(fields[i].Utf8Name);
                WriteValue(to, found, fields[i]);
            }
        }
    }

    private static void WriteValue(Utf8JsonWriter to, JsonElement value, FieldType type)
    {
        switch (type.Kind, value.ValueKind)
        {
            case (_, JsonValueKind.Null) or (FieldKind.Json, _) or (FieldKind.Text, JsonValueKind.String):
                value.WriteTo(to);
                break;
            case (FieldKind.Struct, JsonValueKind.Object):
                to.WriteStartObject();
                WriteFields(to, value, type, null);
                to.WriteEndObject();
                break;
            case (FieldKind.Map, JsonValueKind.Object):
                var keys = new HashSet<string>(StringComparer.Ordinal);
                to.WriteStartObject();
                foreach (var entry in value.EnumerateObject())
                {
                    to.WritePropertyName(keys.Add(entry.Name) ? entry.Name : throw new JsonException($"{type.Path} has a key twice."));
                    WriteValue(to, entry.Value, type.Children[0]);
                }

                to.WriteEndObject();
                break;
            case (FieldKind.List, JsonValueKind.Array):
                to.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                    WriteValue(to, item, type.Children[0]);

                to.WriteEndArray();
                break;
            case (_, JsonValueKind.String) or (FieldKind.Text or FieldKind.Boolean or FieldKind.Exact or FieldKind.Floating, _)
                when type.Convert(value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText()) is { } text:
                to.WriteStringValue(text);
                break;
            default:
                throw new JsonException(type.Misfit(value.GetRawText()));
        }
    }
}
