using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;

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
    public const string NoFieldMatches = "No field matches a property. Name the properties after the fields.";

    private const string OnlyInnerFieldsMatch =
        "No field matches a property, except within other fields. Read the outer object as a record with a property for that field.";

    /// <summary>The maximum number of rebuilds of the one-pass options. After that, every value is matched first.</summary>
    private const int MaxRebuilds = 4;
    private readonly Type _type;
    private readonly JsonSerializerOptions _options;
    private readonly JsonFields _fields;
    private readonly JsonOrigin _origin;
    private readonly Lazy<JsonPropertyInfo[]?> _nullWithoutField;
    private JsonSerializerOptions? _onePass;
    private int _rebuilds;

    public JsonRecord(Type type, JsonOrigin origin)
    {
        var isStrict = origin != JsonOrigin.Accepted;
        (_type, _origin) = (type, origin);
        _options = new JsonSerializerOptions(RecordJson.Create())
        {
            PropertyNameCaseInsensitive = true,
            RespectNullableAnnotations = origin == JsonOrigin.Push,
            TypeInfoResolver = RecordJson.Resolver().WithAddedModifier(isStrict ? MarkRequired : _ => { }),
        };
        foreach (var converter in JsonValues.Converters(isStrict))
            _options.Converters.Insert(0, converter);

        _options.MakeReadOnly();
        _fields = new JsonFields(type, _options, isStrict);
        _onePass = OnePass();
        _nullWithoutField = new(() => isStrict && _fields.NeedsNoField ? NullWithoutField() : null);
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
        // In a file or a topic, some objects may lack all the fields that others have.
        var record = Deserialize(json, fallbacks);
        var place = PlaceOfFields(json, record);
        return place == FieldPlace.Nested || (place, _origin) is (FieldPlace.None, JsonOrigin.Push)
            ? throw new JsonException(place == FieldPlace.None ? NoFieldMatches : OnlyInnerFieldsMatch)
            : record;
    }

    /// <summary>Where a value has fields for the properties of the record that was made of it, or that is null if none was made.</summary>
    public FieldPlace PlaceOfFields(ReadOnlySpan<byte> json, object? record)
    {
        if (_nullWithoutField.Value is not { } properties)
            return FieldPlace.Top;

        for (var i = 0; record is not null && i < properties.Length; i++)
        {
            if (properties[i].Get!(record) is not null)
                return FieldPlace.Top;
        }

        return _fields.PlaceIn(json);
    }

    private JsonPropertyInfo[] NullWithoutField() =>
    [
        .. RecordBinder.Of(_type).Members.Where(member => member is { IsNullable: true, HasDefault: false })
            .SelectMany(member => TypeInfo.Properties.Where(property => property.Get is not null && property.Is(member))),
    ];

    private object? Deserialize(ReadOnlySpan<byte> json, Lazy<byte[]>?[]? fallbacks)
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
        TypeInfoResolver = RecordJson.Resolver().WithAddedModifier(_fields.Configure),
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    private static void MarkRequired(JsonTypeInfo type)
    {
        var members = type.Properties.Count == 0 ? [] : RecordBinder.Of(type.Type).Members;
        foreach (var property in type.Properties.Where(property => property is { Set: not null, IsExtensionData: false }))
        {
            property.IsRequired |= property.AssociatedParameter is { IsMemberInitializer: false } parameter
                ? IsRequired(parameter)
                : !property.IsSetNullable && !IsOmittedByDesign(property) && members.FirstOrDefault(property.Is)?.HasDefault == false;
        }
    }

    private static bool IsOmittedByDesign(JsonPropertyInfo property) =>
        property.AttributeProvider?.IsDefined(typeof(JsonIgnoreAttribute), inherit: true) == true;
}
