using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Cluster.Sql;

namespace Cluster.Shared;

/// <summary>A result as JSON: an object for each row.</summary>
internal static class SqlJson
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The rows, each an object in one line.</summary>
    /// <exception cref="SqlFailedException">Two columns have one name.</exception>
    public static IEnumerable<string> Lines(SqlTable table) =>
        table.Columns.GroupBy(column => column.Name).FirstOrDefault(group => group.Count() > 1) is { } twice
            ? throw new SqlFailedException($"Several columns are named {twice.Key}, but JSON needs unique names. Rename them with AS.")
            : ObjectsOf(table);

    /// <summary>A single value, list or map.</summary>
    public static string Of(object? value)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, Options))
            Write(writer, value);

        return Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }

    private static IEnumerable<string> ObjectsOf(SqlTable table)
    {
        var names = table.Columns.Select(column => JsonEncodedText.Encode(column.Name, Options.Encoder)).ToArray();
        var line = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(line, Options);
        foreach (var row in table.Rows)
        {
            writer.WriteStartObject();
            for (var i = 0; i < names.Length; i++)
            {
                writer.WritePropertyName(names[i]);
                Write(writer, row[i]);
            }

            writer.WriteEndObject();
            writer.Flush();
            yield return Encoding.UTF8.GetString(line.WrittenSpan);
            writer.Reset();
            line.ResetWrittenCount();
        }
    }

    private static void Write(Utf8JsonWriter writer, object? value)
    {
        switch (value)
        {
            case null:
                writer.WriteNullValue();
                break;
            case string text:
                writer.WriteStringValue(text);
                break;
            case long number:
                writer.WriteNumberValue(number);
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case double number when !double.IsFinite(number):
                writer.WriteStringValue(number.ToString(CultureInfo.InvariantCulture));
                break;
            case float number when !float.IsFinite(number):
                writer.WriteStringValue(number.ToString(CultureInfo.InvariantCulture));
                break;
            case BigInteger number:
                writer.WriteRawValue(number.ToString(CultureInfo.InvariantCulture));
                break;
            case Dictionary<string, object?> map:
                writer.WriteStartObject();
                foreach (var (name, item) in map)
                {
                    writer.WritePropertyName(name);
                    Write(writer, item);
                }

                writer.WriteEndObject();
                break;
            case IEnumerable list and not byte[]:
                writer.WriteStartArray();
                foreach (var item in list)
                    Write(writer, item);

                writer.WriteEndArray();
                break;
            case var number when CellText.IsNumber(number):
                writer.WriteRawValue(Convert.ToString(number, CultureInfo.InvariantCulture)!, skipInputValidation: true);
                break;
            default:
                writer.WriteStringValue(CellText.Of(value));
                break;
        }
    }
}
