using Cluster.Dashboard.Live;

namespace Cluster.Dashboard.Components;

/// <summary>The sample books that ship with the dashboard.</summary>
internal static class Books
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "books");

    /// <summary>Returns their paths under the local engine, whose silos share this file system. Otherwise returns none.</summary>
    public static IReadOnlyList<string> Of(LocalEngine engine) =>
        engine.Control is null || !Directory.Exists(Folder)
            ? []
            : [.. Directory.EnumerateFiles(Folder, "*.txt").Order(StringComparer.Ordinal)];
}
