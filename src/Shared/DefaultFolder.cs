namespace Cluster.Shared;

/// <summary>The data folder of a local cluster, unless another one is named.</summary>
internal static class DefaultFolder
{
    public const string Name = ".cluster";

    /// <summary>Returns the candidate paths in a folder and in each of its ancestors.</summary>
    public static IEnumerable<string> Candidates(string start)
    {
        for (var folder = new DirectoryInfo(start); folder is not null; folder = folder.Parent)
            yield return Path.Combine(folder.FullName, Name);
    }
}
