namespace Cluster.Dashboard.Components;

/// <summary>The theme settings in the browser's cookies.</summary>
/// <param name="Choice">The user's choice.</param>
/// <param name="SystemIsDark">Whether the system preferred dark mode when the page was last loaded.</param>
public sealed record ThemeState(ThemeChoice Choice, bool SystemIsDark)
{
    private const string ChoiceCookie = "cluster-theme";
    private const string SystemCookie = "cluster-system";

    /// <summary>Whether to use the dark theme.</summary>
    public bool IsDark => Choice == ThemeChoice.Dark || (Choice == ThemeChoice.System && SystemIsDark);

    internal static ThemeState From(IRequestCookieCollection cookies) => new(
        Enum.TryParse<ThemeChoice>(cookies[ChoiceCookie], ignoreCase: true, out var choice) ? choice : ThemeChoice.System,
        cookies[SystemCookie] == "dark");
}
