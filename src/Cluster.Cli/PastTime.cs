using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.Cli;

/// <summary>
/// Parses a past time: an age in s, m, h or d, such as <c>15m</c>, or a date with an optional time, in UTC unless it has an offset.
/// </summary>
internal static partial class PastTime
{
    /// <summary>The accepted formats, for error messages.</summary>
    public const string Forms = "an age such as 15m, 2h or 7d, or a time such as 2026-01-31T12:00Z";

    private const double MaxDays = 36_500;

    /// <summary>Returns null if the text is not valid.</summary>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now)
    {
        if (Span().Match(text) is { Success: true } span)
        {
            var number = double.Parse(span.Groups["number"].ValueSpan, CultureInfo.InvariantCulture);
            var days = span.Groups["unit"].Value switch
            {
                "s" => number / 86_400,
                "m" => number / 1440,
                "h" => number / 24,
                _ => number,
            };
            return now - TimeSpan.FromDays(Math.Min(days, MaxDays));
        }

        return Date().IsMatch(text)
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment)
            ? moment.ToUniversalTime()
            : null;
    }

    [GeneratedRegex(@"\A(?<number>[0-9]{1,9})(?<unit>[smhd])\z")]
    private static partial Regex Span();

    [GeneratedRegex(@"\A[0-9]{4}-[0-9]{2}-[0-9]{2}")]
    private static partial Regex Date();
}
