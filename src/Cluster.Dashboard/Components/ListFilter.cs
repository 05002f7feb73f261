using System.Globalization;

namespace Cluster.Dashboard.Components;

/// <summary>A list's filter, from the page's URL: <c>?search=emma&amp;state=Failed&amp;kind=WordCount&amp;since=1h</c>.</summary>
/// <param name="Search">The search text, or null.</param>
/// <param name="State">A state, or null for any.</param>
/// <param name="Kind">A kind, or null for any.</param>
/// <param name="Since">How far back to look, as a number with m, h or d; null for any time.</param>
public sealed record ListFilter(string? Search, string? State, string? Kind, string? Since)
{
    private const double MaxDays = 36_500;

    /// <summary>Whether no filter is set.</summary>
    public bool IsEmpty => this is { Search: null, State: null, Kind: null, Since: null };

    /// <summary>Whether any of the strings contains the search text, ignoring case.</summary>
    public bool Finds(params IEnumerable<string?> texts) =>
        Search is null || texts.Any(text => text is not null && text.Contains(Search, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a state and a kind match the filter.</summary>
    public bool Has(string? state = null, string? kind = null) =>
        (State is null || string.Equals(State, state, StringComparison.OrdinalIgnoreCase))
            && (Kind is null || string.Equals(Kind, kind, StringComparison.Ordinal));

    /// <summary>Returns the earliest matching time, or null for any time. An invalid duration counts as zero, so nothing matches.</summary>
    public DateTimeOffset? From(DateTimeOffset now) => Since is null ? null : now - (Span(Since) ?? TimeSpan.Zero);

    /// <summary>Formats a duration, such as "90 minutes".</summary>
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
            return null;

        double? days = since[^1] switch
        {
            'm' => number / (24.0 * 60),
            'h' => number / 24.0,
            'd' => number,
            _ => null,
        };
        return days is null ? null : TimeSpan.FromDays(Math.Min(days.Value, MaxDays));
    }
}
