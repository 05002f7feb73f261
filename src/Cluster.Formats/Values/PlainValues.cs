using System.Globalization;

namespace Cluster.Formats;

/// <summary>Reads values without a column-wide format, for a reader that knows their type. Other text gives null.</summary>
internal static class PlainValues
{
    private const int MaxWordLength = 5;

    /// <summary>Reads true, yes, t, y and 1, and their opposites, in any case.</summary>
    public static bool? Boolean(ReadOnlySpan<char> text)
    {
        Span<char> word = stackalloc char[MaxWordLength];
        return (ReadOnlySpan<char>)word[..Math.Max(text.ToLowerInvariant(word), 0)] switch
        {
            "true" or "yes" or "t" or "y" or "1" => true,
            "false" or "no" or "f" or "n" or "0" => false,
            _ => null,
        };
    }

    /// <summary>Reads 37:15:00 and 37:15 as hours and minutes, and .NET's 1.13:15:00. A bare number has no unit.</summary>
    public static TimeSpan? Duration(ReadOnlySpan<char> text)
    {
        var colon = text.IndexOf(':');
        if (colon < 0)
            return null;
        var hasDays = text[..colon].Contains('.') || text.Count(':') > 2;
        if (hasDays)
            return TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var span) ? span : null;

        var isNegative = text[0] == '-';
        if (!int.TryParse(text[(isNegative ? 1 : 0)..colon], NumberStyles.None, CultureInfo.InvariantCulture, out var hours)
            || hours >= (int)TimeSpan.MaxValue.TotalHours
            || !TimeSpan.TryParse($"0{text[colon..]}", CultureInfo.InvariantCulture, out var rest))
        {
            return null;
        }
        var duration = TimeSpan.FromHours(hours) + rest;
        return isNegative ? -duration : duration;
    }

    /// <summary>Reads 22:00, 10:00 PM and 10 PM.</summary>
    public static TimeOnly? TimeOfDay(ReadOnlySpan<char> text) =>
        TimeOnly.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : null;
}
