using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Cluster.Data.Pipelines;

/// <summary>How all readers and writers spell the values of an enum.</summary>
internal sealed class EnumNames
{
    private static readonly ConditionalWeakTable<Type, EnumNames> Known = [];
    private readonly Type _type;
    private readonly bool _isFlags;
    private readonly Dictionary<string, string> _renamed = [];
    private readonly Dictionary<string, object> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, object>.AlternateLookup<ReadOnlySpan<char>> _exact;
    private readonly ILookup<string, object> _byWords;

    private EnumNames(Type type)
    {
        (_type, _isFlags) = (type, type.IsDefined(typeof(FlagsAttribute)));
        foreach (var member in type.GetFields(BindingFlags.Public | BindingFlags.Static))
        {
            var value = member.GetValue(null)!;
            _values.TryAdd(member.Name, value);
            if (member.GetCustomAttribute<JsonStringEnumMemberNameAttribute>() is { } attribute)
                (_renamed[member.Name], _values[attribute.Name]) = (attribute.Name, value);
        }

        _exact = _values.GetAlternateLookup<ReadOnlySpan<char>>();
        _byWords = _values.Select(pair => (Words: WordsOf(pair.Key), pair.Value)).Distinct().ToLookup(one => one.Words, one => one.Value);
    }

    public static EnumNames Of(Type type) => Known.GetValue(type, static key => new(key));

    /// <summary>The name of a value, which <see cref="JsonStringEnumMemberNameAttribute"/> may give.</summary>
    public static string NameOf(Enum value) => Of(value.GetType())._renamed is { Count: > 0 } renamed
        ? string.Join(", ", value.ToString().Split(", ").Select(name => renamed.GetValueOrDefault(name, name)))
        : value.ToString();

    /// <summary>
    /// Finds a value by its name, ignoring case, spaces, underscores and inner hyphens, or by its number. Flags may be listed with commas.
    /// Returns null if the enum has no such value.
    /// </summary>
    public object? Parse(ReadOnlySpan<char> text)
    {
        if (_exact.TryGetValue(text, out var value))
            return value;

        // The text 1 means the member _1 before it means the number.
        if (text is [>= '0' and <= '9', ..] && _values.TryGetValue($"_{text}", out value))
            return value;

        if (text.Contains(','))
        {
            var parts = Array.ConvertAll(text.ToString().Split(','), part => Parse(part.AsSpan().Trim()));
            return _isFlags && !parts.Contains(null) ? Enum.Parse(_type, string.Join(',', parts)) : null;
        }

        return Enum.TryParse(_type, text, ignoreCase: true, out value) ? IfDefined(value)
            : text is not ['-', ..] and not [.., '-'] && _byWords[WordsOf(text.ToString())].ToList() is [var only] ? only
            : null;
    }

    /// <summary>The value with a number, or null if the enum has none.</summary>
    public object? FromNumber(object number) =>
        Enum.TryParse(_type, Convert.ToString(number, CultureInfo.InvariantCulture), out var value) ? IfDefined(value) : null;

    private object? IfDefined(object value) =>
        Enum.IsDefined(_type, value) || (_isFlags && value.ToString() is "0" or not [(>= '0' and <= '9') or '-', ..]) ? value : null;

    private static string WordsOf(string name) => string.Concat(name.Where(letter => letter is not ('_' or '-' or ' '))).ToUpperInvariant();
}
