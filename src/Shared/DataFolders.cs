using System.IO.Enumeration;

namespace Cluster.Shared;

/// <summary>
/// What Cluster keeps in a data folder. Users may name a folder that also holds their own files, so each entry with data is made private
/// by the code that creates it, and the folder itself only if it is Cluster's alone.
/// </summary>
internal static class DataFolders
{
    /// <summary>The patterns of a silo's entries that are never users' data.</summary>
    public static readonly string[] OfSilo = ["registers", "events", "storage-format*", "dashboard"];

    /// <summary>The same for an AppHost.</summary>
    public static readonly string[] OfAppHost =
    [
        "lock", "run", "logs", "jobs", "work", "redis", "postgres", "postgres.*", "containers.password*", "cluster.db*",
        "stores.json*", "apphost.json*", "client.json*", "silo.json*", "cluster.secret*",
    ];

    private static readonly string[] All = [.. OfSilo, .. OfAppHost, "files", "join.lock"];

    /// <summary>Whether a folder has the default name, or holds nothing but Cluster's entries.</summary>
    public static bool IsOwn(DirectoryInfo folder) => folder.Name == DefaultFolder.Name
        || folder.EnumerateFileSystemInfos().All(entry => All.Any(name => FileSystemName.MatchesSimpleExpression(name, entry.Name)));

    /// <summary>Creates a data folder and some folders in it, or closes existing ones to other accounts.</summary>
    public static void Create(string folder, params string[] entries)
    {
        if (IsOwn(Directory.CreateDirectory(folder)))
            Disk.MakePrivate(folder);

        foreach (var entry in entries)
            Disk.CreatePrivateFolder(Path.Combine(folder, entry));
    }
}
