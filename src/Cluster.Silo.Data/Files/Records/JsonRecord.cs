using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>The source of a JSON value, which determines how strictly it is validated.</summary>
internal enum JsonOrigin
{
    /// <summary>A file or a topic. It needs a field for each required property.</summary>
    Input,

    /// <summary>An event that is being pushed. In addition, only a nullable property may be null.</summary>
    Push,

    /// <summary>An event accepted earlier, perhaps under other rules. It cannot be corrected, so it is read leniently.</summary>
    Accepted,
}

/// <summary>Converts a JSON value to a record, by the same rules for files, pushed events and Kafka. Thread-safe.</summary>
internal sealed class JsonRecord
{
    /// <summary>The maximum number of rebuilds of the one-pass options. After that, every value is matched first.</summary>
    private const int MaxRebuilds = 4;
    private readonly Type _type;
    private readonly JsonSerializerOptions _options;
    private readonly JsonFields _fields;
    private JsonSerializerOptions? _onePass;
    private int _rebuilds;

    public JsonRecord(Type type, JsonOrigin origin)
    {
        var isStrict = origin != JsonOrigin.Accepted;
        _type = type;
        _options = new JsonSerializerOptions
        {
            Converters = { new JsonStringEnumConverter(), new UtcDateTime(), new UtcDateTimeOffset() },
            IncludeFields = true,
            NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
            PropertyNameCaseInsensitive = true,
            RespectNullableAnnotations = origin == JsonOrigin.Push,
            TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(isStrict ? MarkRequired : _ => { }),
        };
        _options.MakeReadOnly();
        _fields = new JsonFields(type, _options, isStrict);
        _onePass = OnePass();
    }

    /// <summary>How the type is read: as an object, a list or a single value.</summary>
    public JsonTypeInfo TypeInfo => _options.GetTypeInfo(_type);

    /// <summary>Whether a constructor parameter needs a field: it does unless it is nullable or has a default.</summary>
    public static bool IsRequired(JsonParameterInfo? parameter) =>
        parameter is { IsMemberInitializer: false, HasDefaultValue: false, IsNullable: false };

    /// <exception cref="JsonException">The text is not a valid event of the type.</exception>
    public void Check(ReadOnlySpan<byte> json) => _ = Parse(json) ?? throw new JsonException("It is null.");

    /// <param name="json">One JSON value.</param>
    /// <param name="fallbacks">For each property of the type, a field (<c>"name":value</c>) to add where the value has none.</param>
    /// <exception cref="JsonException">The text does not fit the type.</exception>
    public object? Parse(ReadOnlySpan<byte> json, Lazy<byte[]>?[]? fallbacks = null)
    {
        var onePass = fallbacks is null ? _onePass : null;
        if (onePass is not null)
        {
            try
            {
                return JsonSerializer.Deserialize(json, _type, onePass);
            }
            catch (JsonException)
            {
                // Fall back to matching, which finds the field or gives a better error.
            }
        }

        var matched = _fields.Match(json, fallbacks);
        var record = JsonSerializer.Deserialize(matched, _type, _options);
        if (onePass is not null)
        {
            // A value that needed no renaming only had new fields to skip, and the next values will have them, too.
            _onePass = matched == json && ++_rebuilds <= MaxRebuilds ? OnePass() : null;
        }

        return record;
    }

    /// <summary>Options that need no matching. They reject any field that is neither a property nor known to be skippable.</summary>
    private JsonSerializerOptions OnePass() => new(_options)
    {
        AllowDuplicateProperties = false,
        RespectRequiredConstructorParameters = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(_fields.Configure),
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    private static void MarkRequired(JsonTypeInfo type)
    {
        var blank = new Lazy<object?>(() => BlankOf(type));
        foreach (var property in type.Properties.Where(property => property is { Set: not null, IsExtensionData: false }))
        {
            property.IsRequired |= property.AssociatedParameter is { IsMemberInitializer: false } parameter
                ? IsRequired(parameter)
                : !property.IsSetNullable && !IsOmittedByDesign(property) && !HasInitializer(property, blank.Value);
        }
    }

    private static bool IsOmittedByDesign(JsonPropertyInfo property) =>
        property.AttributeProvider?.IsDefined(typeof(JsonIgnoreAttribute), inherit: true) == true;

    /// <summary>Detects an initializer by inspecting a new object. Assumes one if the property cannot be inspected.</summary>
    private static bool HasInitializer(JsonPropertyInfo property, object? blank)
    {
        var zero = property.PropertyType.IsValueType ? Activator.CreateInstance(property.PropertyType) : null;
        return blank is null || property.Get is null || !Equals(property.Get(blank), zero);
    }

    private static object? BlankOf(JsonTypeInfo type)
    {
        try
        {
            return type.ConstructorAttributeProvider is ConstructorInfo constructor && !type.Type.IsAbstract
                ? constructor.Invoke(new object?[constructor.GetParameters().Length])
                : type.CreateObject?.Invoke();
        }
        catch (TargetInvocationException)
        {
            // The constructor checks its arguments.
            return null;
        }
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
}
