using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>Reads single JSON values by the rules of the other readers, where the serializer has others.</summary>
internal static class JsonValues
{
    /// <param name="isStrict">Whether a value that its type cannot keep is an error.</param>
    public static JsonConverter[] Converters(bool isStrict) => isStrict
        ? [.. Converters(isStrict: false), new Enums(), new Narrow<decimal>(), new Narrow<float>(), new Duration()]
        : [new UtcDateTime(), new UtcDateTimeOffset()];

    /// <summary>The text of a string, a name or a number, in the buffer if it fits.</summary>
    private static ReadOnlySpan<char> TextOf(scoped in Utf8JsonReader reader, Span<char> buffer)
    {
        buffer = reader.ValueSpan.Length <= buffer.Length ? buffer : new char[reader.ValueSpan.Length];
        return buffer[..(reader.ValueIsEscaped ? reader.CopyString(buffer) : Encoding.UTF8.GetChars(reader.ValueSpan, buffer))];
    }

    /// <summary>Parses a date by the CSV rules. DuckDB, for example, writes a space before the time.</summary>
    private static DateText OtherDate(ref Utf8JsonReader reader) => DateText.Parse(reader.GetString(), dayFirst: null)
        ?? throw new JsonException($"'{reader.GetString()}' is not a date, or is ambiguous. Write it as 2024-12-31, or read it as text.");

    /// <summary>The serializer's own converter turns a time with an offset into the silo's local time.</summary>
    private sealed class UtcDateTime : JsonConverter<DateTime>
    {
        public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            !reader.TryGetDateTime(out var time) ? OtherDate(ref reader).ToDateTime()
            : time.Kind == DateTimeKind.Local ? reader.GetDateTimeOffset().UtcDateTime
            : time;

        public override DateTime ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonMetadataServices.DateTimeConverter.ReadAsPropertyName(ref reader, typeToConvert, options) is var time
            && time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time;

        public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) => writer.WriteStringValue(value);
    }

    /// <summary>The default converter applies the silo's local offset to a time without an offset.</summary>
    private sealed class UtcDateTimeOffset : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            !reader.TryGetDateTime(out var time) ? OtherDate(ref reader).ToDateTimeOffset()
            : time.Kind == DateTimeKind.Unspecified ? new(time, TimeSpan.Zero)
            : reader.GetDateTimeOffset();

        public override DateTimeOffset ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonMetadataServices.DateTimeConverter.ReadAsPropertyName(ref reader, typeof(DateTime), options) is var time
            && time.Kind == DateTimeKind.Unspecified
                ? new(time, TimeSpan.Zero)
                : JsonMetadataServices.DateTimeOffsetConverter.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value);
    }

    /// <summary>The default converters round a very small number to 0.</summary>
    private sealed class Narrow<T> : JsonConverter<T>
        where T : struct, INumber<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var isNumber = reader.TokenType == JsonTokenType.Number;
            if (typeof(T) == typeof(decimal) && isNumber && reader.TryGetDecimal(out var exact) && exact != 0)
                return (T)(object)exact;

            if (typeof(T) == typeof(float) && isNumber && reader.TryGetSingle(out var single) && single != 0)
                return (T)(object)single;

            var text = TextOf(reader, stackalloc char[32]);
            return T.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
                && !(T.IsZero(value) && SmallNumbers.IsNotZero(text))
                ? value
                : throw new JsonException($"'{text}' is not a valid {TypeNames.Of(typeof(T))}.");
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(null, CultureInfo.InvariantCulture));
    }

    /// <summary>The default converter reads 37:15:00 and 45 as days.</summary>
    private sealed class Duration : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            PlainValues.Duration(TextOf(reader, stackalloc char[32]))
            ?? throw new JsonException("The value is not a duration. Write it as 37:15:00.");

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }

    private sealed class Enums : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum;

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)Activator.CreateInstance(typeof(Members<>).MakeGenericType(typeToConvert))!;
    }

    private sealed class Members<T> : JsonConverter<T>
        where T : struct, Enum
    {
        private readonly EnumNames _names = EnumNames.Of(typeof(T));

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var text = TextOf(reader, stackalloc char[32]);
            var value = reader.TokenType switch
            {
                JsonTokenType.Number => _names.FromNumber(text.ToString()),
                JsonTokenType.String or JsonTokenType.PropertyName => _names.Parse(text),
                _ => null,
            };
            return (T)(value ?? throw new JsonException($"'{text}' is not a valid {TypeNames.Of(typeof(T))}."));
        }

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(EnumNames.NameOf(value));
    }
}
