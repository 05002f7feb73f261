namespace Cluster.Dashboard.Components;

/// <summary>The user's theme. It is stored in a cookie, so that the first render already uses it.</summary>
public enum ThemeChoice
{
    /// <summary>Follows the system preference.</summary>
    System,

    /// <summary>Always light.</summary>
    Light,

    /// <summary>Always dark.</summary>
    Dark,
}
