using Cluster.TestKit.Histories;

namespace Cluster.Faults;

/// <summary>
/// Saves histories when <c>CLUSTER_HISTORY</c> names a file. Each test inserts its own suffix before the file's extension.
/// </summary>
internal static class KeptHistory
{
    public static void Save(History history, string word)
    {
        if (Environment.GetEnvironmentVariable("CLUSTER_HISTORY") is { Length: > 0 } file)
            history.Save(Path.ChangeExtension(file, $"{word}{Path.GetExtension(file)}"));
    }
}
