namespace Cluster.TestKit;

/// <summary>The source tree that the tests were built from.</summary>
internal static class Repository
{
    public static string Root { get; } = Find();

    private static string Find()
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Cluster.sln")))
                return at.FullName;
        }

        throw new InvalidOperationException(
            $"No Cluster.sln above {AppContext.BaseDirectory}: the tests must run from a build in the source tree.");
    }
}
