using System.Globalization;
using System.Numerics;
using System.Text.Json;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// The SQL function <c>pg_json(operation, document, argument)</c>, which applies PostgreSQL's operators to the text of JSON. DuckDB's own
/// would respell numbers and nested values. Views that PostgreSQL clients have created call it, so its operations must not change.
/// </summary>
internal static class PostgresJson
{
    /// <summary>Limits the recursion.</summary>
    private const int MaxDepth = 500;

    public static void Register(DuckDBConnection database) =>
        database.RegisterScalarFunction<string, string, string, string>("pg_json", (readers, writer, count) =>
        {
            for (var row = 0UL; row < count; row++)
            {
                var hasAll = readers[0].IsValid(row) && readers[1].IsValid(row) && readers[2].IsValid(row);
                if (hasAll && Apply(Text(0), Text(1), Text(2)) is { } result)
                    writer.WriteValue(result, row);
                else
                    writer.WriteNull(row);

                string Text(int argument) => readers[argument].GetValue<string>(row);
            }
        });

    private static string? Apply(string operation, string text, string argument)
    {
        using var document = Parse(text);
        using var other = operation == "contains" ? Parse(argument) : null;
        var value = document.RootElement;
        return operation switch
        {
            "field" => value.ValueKind == JsonValueKind.Object && value.TryGetProperty(argument, out var field) ? field.GetRawText() : null,
            "json item" or "jsonb item" when value.ValueKind == JsonValueKind.Array => Item(value, argument),

            // PostgreSQL stores a scalar of jsonb as an array with one item.
            "jsonb item" when IsScalar(value) && argument is "0" or "-1" => value.GetRawText(),
            "json item" or "jsonb item" => null,
            "text" => value.ValueKind is JsonValueKind.String or JsonValueKind.Null ? value.GetString() : value.GetRawText(),
            "key" => KeyOf(value),
            "contains" when value.ValueKind == JsonValueKind.Array && IsScalar(other!.RootElement) => $"{Has(value, other.RootElement)}",
            "contains" => $"{Contains(value, other!.RootElement)}",
            _ => throw new QueryException($"pg_json has no operation {operation}."),
        };
    }

    private static JsonDocument Parse(string text)
    {
        try
        {
            return JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = MaxDepth });
        }
        catch (JsonException e)
        {
            throw new QueryException($"A value cannot be read as json or jsonb. {e.Message}");
        }
    }

    private static bool IsScalar(JsonElement value) => value.ValueKind is not (JsonValueKind.Array or JsonValueKind.Object);

    /// <summary>A negative index counts from the end.</summary>
    private static string? Item(JsonElement array, string index)
    {
        var (place, length) = (long.Parse(index, CultureInfo.InvariantCulture), array.GetArrayLength());
        place += place < 0 ? length : 0;
        return place >= 0 && place < length ? array[(int)place].GetRawText() : null;
    }

    private static bool Has(JsonElement array, JsonElement part) => array.EnumerateArray().Any(item => Contains(item, part));

    private static bool Contains(JsonElement whole, JsonElement part) => whole.ValueKind == part.ValueKind && part.ValueKind switch
    {
        JsonValueKind.Object => FieldsOf(part).All(field => whole.TryGetProperty(field.Name, out var own) && Contains(own, field.Value)),
        JsonValueKind.Array => part.EnumerateArray().All(item => Has(whole, item)),
        _ => KeyOf(whole) == KeyOf(part),
    };

    /// <summary>Of two fields with the same name, the last counts.</summary>
    private static IEnumerable<JsonProperty> FieldsOf(JsonElement value) => value.EnumerateObject().Reverse().DistinctBy(one => one.Name);

    /// <summary>A text that is the same for the values that are equal as jsonb.</summary>
    private static string KeyOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => $"{{{string.Join(',', FieldsOf(value).OrderBy(field => field.Name, StringComparer.Ordinal)
            .Select(field => $"{Quoted(field.Name)}:{KeyOf(field.Value)}"))}}}",
        JsonValueKind.Array => $"[{string.Join(',', value.EnumerateArray().Select(KeyOf))}]",
        JsonValueKind.String => Quoted(value.GetString()!),
        JsonValueKind.Number => KeyOfNumber(value.GetRawText()),
        _ => value.GetRawText(),
    };

    private static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    private static string KeyOfNumber(string number)
    {
        var parts = number.Split('e', 'E');
        var exponent = parts is [_, var given] ? BigInteger.Parse(given, CultureInfo.InvariantCulture) : 0;
        var places = parts[0].Split('.') is [_, var fraction] ? fraction.Length : 0;
        var digits = parts[0].Replace(".", "", StringComparison.Ordinal).TrimStart('-', '0');
        var significant = digits.TrimEnd('0');
        exponent += digits.Length - significant.Length - places;
        return digits is "" ? "0" : FormattableString.Invariant($"{(number[0] == '-' ? "-" : "")}{significant}e{exponent}");
    }
}
