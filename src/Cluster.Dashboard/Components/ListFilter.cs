using System.Globalization;

namespace Cluster.Dashboard.Components;

/// <summary>
/// What a list is narrowed down to, as the page's address says it: <c>?search=emma&amp;state=Failed&amp;kind=WordCount&amp;since=1h</c>.
/// </summary>
/// <param name="Search">A text to look for, or null.</param>
/// <param name="State">A state, or null for any.</param>
/// <param name="Kind">A kind, or null for any.</param>
/// <param name="Since">How far back to look, as a number with m, h or d; null for any time.</param>
public sealed record ListFilter(string? Search, string? State, string? Kind, string? Since)
{
    private const double LongestDays = 36_500;

    /// <summary>True when the whole list is asked for.</summary>
    public bool IsEmpty => this is { Search: null, State: null, Kind: null, Since: null };

    /// <summary>Whether one of the texts contains what is looked for, in whatever case.</summary>
    public bool Finds(params IEnumerable<string?> texts) =>
        Search is null || texts.Any(text => text is not null && text.Contains(Search, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a state and a kind are those that are asked for.</summary>
    public bool Has(string? state = null, string? kind = null) =>
        (State is null || string.Equals(State, state, StringComparison.OrdinalIgnoreCase))
            && (Kind is null || string.Equals(Kind, kind, StringComparison.Ordinal));

    /// <summary>
    /// The moment from which on entries are asked for; null for any time. A span that cannot be read asks for what is still to come, so
    /// nothing matches it.
    /// </summary>
    public DateTimeOffset? From(DateTimeOffset now) => Since is null ? null : now - (Span(Since) ?? TimeSpan.Zero);

    /// <summary>A span in words: 90 minutes.</summary>
    internal static string InWords(string since) => (since[^1], since[..^1]) switch
    {
        _ when Span(since) is null => since,
        ('m', var minutes) => Count(minutes, "minute"),
        ('h', var hours) => Count(hours, "hour"),
        (_, var days) => Count(days, "day"),
    };

    private static string Count(string number, string unit) => number == "1" ? unit : $"{number} {unit}s";

    private static TimeSpan? Span(string since)
    {
        if (!int.TryParse(since.AsSpan(0, since.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        double? days = since[^1] switch
        {
            'm' => number / (24.0 * 60),
            'h' => number / 24.0,
            'd' => number,
            _ => null,
        };
        return days is null ? null : TimeSpan.FromDays(Math.Min(days.Value, LongestDays));
    }
}
