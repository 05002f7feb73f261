using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>Where a JSON value has fields that match properties.</summary>
internal enum FieldPlace
{
    /// <summary>In the object itself. Also for a value without fields.</summary>
    Top,

    /// <summary>Only within its other fields, as in <c>{"items":[{"id":1}]}</c>.</summary>
    Nested,

    None,
}

/// <summary>
/// Matches the fields of JSON objects to properties by the rules of <see cref="ColumnNames"/>, and renames them for the serializer,
/// which only ignores case. Each object is matched separately, so a name with different symbols does not match: an object without
/// <c>margin</c> would otherwise supply <c>margin %</c>. Thread-safe.
/// </summary>
/// <param name="type">The type of the values.</param>
/// <param name="options">The options that will read the result.</param>
/// <param name="isStrict">Whether a missing field, or two that match equally well, is an error.</param>
internal sealed class JsonFields(Type type, JsonSerializerOptions options, bool isStrict)
{
    private const int MaxOnStack = 64;
    private readonly ConcurrentDictionary<Type, Shape> _shapes = new();

    /// <summary>Whether the type is a record that any object would fit, because all its properties are optional.</summary>
    public bool NeedsNoField => ShapeOf(type) is { Info.PolymorphismOptions: null, Properties: [_, ..] } shape
        && !shape.IsRequired.Contains(true) && !Array.Exists(shape.Properties, property => property.IsExtensionData);

    /// <exception cref="JsonException">The text is malformed.</exception>
    public FieldPlace PlaceIn(ReadOnlySpan<byte> json)
    {
        var (shape, place) = (ShapeOf(type), FieldPlace.Top);
        for (var reader = new Utf8JsonReader(json); reader.Read();)
        {
            if (reader.TokenType != JsonTokenType.PropertyName)
                continue;

            var matches = shape.Find(reader.ValueSpan).Index >= 0;
            if (matches && reader.CurrentDepth == 1)
                return FieldPlace.Top;

            place = matches || place == FieldPlace.Nested ? FieldPlace.Nested : FieldPlace.None;
        }

        return place;
    }

    /// <summary>The value with its fields named as their properties.</summary>
    /// <inheritdoc cref="JsonRecord.Parse"/>
    public ReadOnlySpan<byte> Match(ReadOnlySpan<byte> json, Lazy<byte[]>?[]? fallbacks)
    {
        List<Edit>? edits = null;
        var reader = new Utf8JsonReader(json);
        reader.Read();
        MatchValue(ref reader, json, ShapeOf(type), fallbacks, ref edits);
        if (edits is null)
            return json;

        var edited = new ArrayBufferWriter<byte>(json.Length + edits.Sum(edit => edit.Text.Length));
        var from = 0;
        foreach (var edit in edits.OrderBy(edit => edit.Start))
        {
            edited.Write(json[from..edit.Start]);
            edited.Write(edit.Text);
            from = edit.Start + edit.Length;
        }

        edited.Write(json[from..]);
        return edited.WrittenSpan;
    }

    /// <summary>Configures another serializer with a type's required properties, and with the known fields to skip.</summary>
    public void Configure(JsonTypeInfo info)
    {
        if (info.Kind != JsonTypeInfoKind.Object || Nullable.GetUnderlyingType(info.Type) is not null)
            return;

        var shape = ShapeOf(info.Type);
        foreach (var property in info.Properties)
        {
            var index = Array.FindIndex(shape.Properties, known => known.Name == property.Name);
            property.IsRequired = index >= 0 && shape.IsRequired[index];
        }

        foreach (var name in shape.Skipped.Distinct(StringComparer.OrdinalIgnoreCase))
            info.Properties.Add(info.CreateJsonPropertyInfo(typeof(object), name));
    }

    private Shape ShapeOf(Type of) =>
        _shapes.GetOrAdd(of, static (key, all) => new Shape(all.GetTypeInfo(Nullable.GetUnderlyingType(key) ?? key)), options);

    private void MatchValue(
        ref Utf8JsonReader reader, ReadOnlySpan<byte> json, Shape shape, Lazy<byte[]>?[]? fallbacks, ref List<Edit>? edits)
    {
        switch (reader.TokenType, shape.Info.Kind)
        {
            // Only the serializer knows which derived type an object has.
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Object) when shape.Info.PolymorphismOptions is null:
                MatchObject(ref reader, json, shape, fallbacks, ref edits);
                break;
            case (JsonTokenType.StartArray, JsonTypeInfoKind.Enumerable) or (JsonTokenType.StartObject, JsonTypeInfoKind.Dictionary):
                var element = ShapeOf(shape.Info.ElementType!);
                while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
                {
                    if (reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject)
                        MatchValue(ref reader, json, element, null, ref edits);
                }

                break;
            default:
                reader.Skip();
                break;
        }
    }

    private void MatchObject(
        ref Utf8JsonReader reader, ReadOnlySpan<byte> json, Shape shape, Lazy<byte[]>?[]? fallbacks, ref List<Edit>? edits)
    {
        var properties = shape.Properties;
        var chosen = properties.Length <= MaxOnStack ? stackalloc Field[properties.Length] : new Field[properties.Length];
        var isEmpty = true;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            isEmpty = false;
            var (index, match) = shape.Find(reader.ValueSpan);
            var field = new Field(match, (int)reader.TokenStartIndex + 1, reader.ValueSpan.Length);
            reader.Read();
            if (index >= 0)
                Choose(ref chosen[index], field, ref edits);

            if (index >= 0 && reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject
                && properties[index].CustomConverter is null && chosen[index].Start == field.Start)
            {
                MatchValue(ref reader, json, ShapeOf(properties[index].PropertyType), null, ref edits);
            }
            else
            {
                reader.Skip();
            }
        }

        for (var i = 0; i < properties.Length; i++)
        {
            var field = chosen[i];
            var name = properties[i].Name;
            if (isStrict && field.RivalLength > 0)
            {
                throw new JsonException(
                    Ambiguity(name, json.Slice(field.RivalStart, field.RivalLength), json.Slice(field.Start, field.Length)));
            }

            if (field.Match == NameMatch.Words)
            {
                (edits ??= []).Add(new Edit(field.Start, field.Length, shape.Names[i]));
            }
            else if (field.Match == NameMatch.None && fallbacks?[i] is { } fallback)
            {
                (edits ??= []).Add(new Edit((int)reader.TokenStartIndex, 0, isEmpty ? fallback.Value : [(byte)',', .. fallback.Value]));
                isEmpty = false;
            }
            else if (field.Match == NameMatch.None && isStrict && shape.IsRequired[i])
            {
                throw new JsonException(
                    $"There is no field for {name}. Make the property nullable or give it a default if it may be missing.");
            }
        }
    }

    /// <summary>Keeps the better of two fields for a property, or the later one. The other loses its name, so that it is skipped.</summary>
    private static void Choose(ref Field chosen, Field field, ref List<Edit>? edits)
    {
        if (chosen.Match != NameMatch.None)
        {
            var loser = field.Match >= chosen.Match ? chosen : field;
            (edits ??= []).Add(new Edit(loser.Start, loser.Length, []));
        }

        if (field.Match >= chosen.Match)
            chosen = field.Match == chosen.Match ? field with { RivalStart = chosen.Start, RivalLength = chosen.Length } : field;
    }

    private static string Ambiguity(string name, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        $"The fields '{Encoding.UTF8.GetString(first)}' and '{Encoding.UTF8.GetString(second)}' may both be meant by {name}. "
        + "Use the exact name of one, or rename the other.";

    /// <summary>The position of a field's name, and that of an earlier field that matches equally well.</summary>
    private readonly record struct Field(NameMatch Match, int Start, int Length, int RivalStart = 0, int RivalLength = 0);

    private readonly record struct Edit(int Start, int Length, byte[] Text);

    /// <summary>The properties of a type, with a cache that maps field names to them.</summary>
    private sealed class Shape
    {
        private const int MaxKnown = 4096;
        private const int MaxStackLength = 128;
        private readonly ConcurrentDictionary<string, (int, NameMatch)> _known = new(StringComparer.Ordinal);
        private readonly ConcurrentDictionary<string, (int, NameMatch)>.AlternateLookup<ReadOnlySpan<char>> _lookup;
        private readonly NameMatch _least;
        private int _count;

        public Shape(JsonTypeInfo info)
        {
            _lookup = _known.GetAlternateLookup<ReadOnlySpan<char>>();
            Info = info;
            Properties = [.. info.Properties];
            Names = Array.ConvertAll(Properties, property => JsonEncodedText.Encode(property.Name).EncodedUtf8Bytes.ToArray());
            IsRequired = Array.ConvertAll(
                Properties, property => property.IsRequired || JsonRecord.IsRequired(property.AssociatedParameter));

            // A type with [JsonExtensionData] collects the other fields under their own names.
            _least = Array.Exists(Properties, property => property.IsExtensionData) ? NameMatch.IgnoringCase : NameMatch.Words;
        }

        public JsonTypeInfo Info { get; }

        public JsonPropertyInfo[] Properties { get; }

        public byte[][] Names { get; }

        public bool[] IsRequired { get; }

        /// <summary>The field names seen so far that match no property, unless the type collects such fields.</summary>
        public IEnumerable<string> Skipped => _known
            .Where(known => known.Value is (-1, _) && _least == NameMatch.Words && !known.Key.Contains('\\'))
            .Select(known => known.Key);

        /// <summary>Returns the property that a field matches, or -1. The name is raw JSON text, with its escapes.</summary>
        public (int Index, NameMatch Match) Find(ReadOnlySpan<byte> raw)
        {
            var key = raw.Length <= MaxStackLength ? stackalloc char[raw.Length] : new char[raw.Length];
            key = key[..Encoding.UTF8.GetChars(raw, key)];
            if (_lookup.TryGetValue(key, out var found))
                return found;

            found = Best(key.Contains('\\') ? JsonSerializer.Deserialize<string>($"\"{key}\"")! : key.ToString());
            if (_count < MaxKnown && _lookup.TryAdd(key, found))
                Interlocked.Increment(ref _count);

            return found;
        }

        private (int, NameMatch) Best(string name)
        {
            (int Index, NameMatch Match) best = (-1, NameMatch.None);
            for (var i = 0; i < Properties.Length; i++)
            {
                // The serializer does not trim names, so one with spaces around it must be renamed.
                var match = ColumnNames.Match(Properties[i].Name, name);
                match = match > NameMatch.Words && name.Length != Properties[i].Name.Length ? NameMatch.Words : match;
                best = match >= _least && match > best.Match ? (i, match) : best;
            }

            return best;
        }
    }
}
