namespace Cluster.Browser;

/// <summary>The paths of the built programs, the sample texts and the screenshots.</summary>
internal static class Repository
{
    private static readonly string Root = TestKit.Repository.Root;

    /// <summary>The configuration and framework that the tests were built with: <c>Debug/net11.0</c>.</summary>
    private static readonly string Flavour = Path.GetRelativePath(
        Path.Combine(Root, "tests", "Cluster.Browser", "bin"), AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));

    public static string AppHost => Path.Combine(Root, "AppHost", "bin", Flavour, "AppHost.dll");

    public static string Dashboard => Path.Combine(Root, "src", "Cluster.Dashboard", "bin", Flavour, "Cluster.Dashboard.dll");

    public static string Cli => Path.Combine(Root, "src", "Cluster.Cli", "bin", Flavour, "Cluster.Cli.dll");

    public static string OwnSilo => Path.Combine(Root, "tests", "Cluster.Bank", "bin", Flavour, "Cluster.Bank.dll");

    public static string OwnJob => Path.Combine(Root, "samples", "OwnJob", "bin", Flavour, "OwnJob.dll");

    public static string LearningSample => Path.Combine(Root, "samples", "Learning", "bin", Flavour, "Learning.dll");

    public static string StreamsSample => Path.Combine(Root, "samples", "Streams", "bin", Flavour, "Streams.dll");

    public static string File(params string[] path) => Path.Combine([Root, .. path]);

    public static string Text(string name) => Path.Combine(Root, "samples", "data", "text", name);

    /// <summary>Returns the path of a data set of the learning tests.</summary>
    public static string Table(string name) => Path.Combine(Root, "tests", "data", "learning", name);

    public static string Screenshot(string name)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Root, "artifacts", "browser"));
        return Path.Combine(folder.FullName, $"{name}.png");
    }
}
