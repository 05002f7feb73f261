using Cluster.Dashboard.Live;

namespace Cluster.Dashboard.Components;

/// <summary>The books that come with the dashboard, for a first try.</summary>
internal static class Books
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "books");

    /// <summary>Their files, where the silos can surely read them: on the machine of the local engine. None elsewhere.</summary>
    public static IReadOnlyList<string> Of(LocalEngine engine) =>
        engine.Control is null || !Directory.Exists(Folder)
            ? []
            : [.. Directory.EnumerateFiles(Folder, "*.txt").Order(StringComparer.Ordinal)];
}
