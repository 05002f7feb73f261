using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace Cluster.Learning.Serving;

/// <summary>
/// The categories that a column had in training. A file spells a value in one way and a caller's JSON in another, so <c>true</c> finds
/// <c>True</c> and <c>1067</c> finds <c>01067</c>, unless two categories spell that value.
/// </summary>
internal sealed class KnownCategories
{
    /// <summary>Longer numbers are compared as strings, since parsing them takes more than linear time.</summary>
    private const int MostDigits = 100;

    private readonly Dictionary<string, double> _codes;
    private readonly Dictionary<object, double> _byValue;

    public KnownCategories(Dictionary<string, double> codes)
    {
        _codes = codes;
        _byValue = codes.GroupBy(category => ValueOf(category.Key, isNumber: true)).Where(same => same.Key is not null && same.Count() == 1)
            .ToDictionary(same => same.Key!, same => same.First().Value);
    }

    public IReadOnlyCollection<string> Names => _codes.Keys;

    /// <summary>The code of a category; null if it is unknown.</summary>
    /// <param name="text">A string, or the JSON of another value.</param>
    /// <param name="kind">What the caller gave.</param>
    public double? Find(string text, JsonValueKind kind) => _codes.TryGetValue(text, out var code)
        || (ValueOf(text, kind == JsonValueKind.Number) is { } value && _byValue.TryGetValue(value, out code)) ? code : null;

    // Strings such as the version "1.10" and the code "1E3" are no other spellings of 1.1 and 1000.
    private static object? ValueOf(string text, bool isNumber)
    {
        const NumberStyles Plain = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint;
        if (bool.TryParse(text, out var boolean)) return boolean;
        if (text.Length > MostDigits) return null;
        if (BigInteger.TryParse(text, Plain, CultureInfo.InvariantCulture, out var integer)) return integer;
        return isNumber && double.TryParse(text, Plain, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
