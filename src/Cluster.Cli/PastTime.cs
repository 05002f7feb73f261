using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.Cli;

/// <summary>
/// A moment in the past as people write it: <c>15m</c> for 15 minutes ago, with s, m, h or d; or a date with or without a time, in UTC
/// unless it says otherwise.
/// </summary>
internal static partial class PastTime
{
    /// <summary>What can be written, for messages.</summary>
    public const string Forms = "an age such as 15m, 2h or 7d, or a time such as 2026-01-31T12:00Z";

    private const double LongestDays = 36_500;

    /// <summary>The moment that a text means, or null when it means none.</summary>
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
            return now - TimeSpan.FromDays(Math.Min(days, LongestDays));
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
