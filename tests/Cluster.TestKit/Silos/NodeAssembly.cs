namespace Cluster.TestKit.Silos;

/// <summary>The silo executable from the same build configuration as this assembly.</summary>
internal static class NodeAssembly
{
    public static string Path { get; } = Of("src", "Cluster.Node");

    /// <summary>Finds a project's assembly in the same build configuration as this one.</summary>
    public static string Of(string folder, string project)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        var configuration = output.Parent!.Name;
        for (var at = output; at is not null; at = at.Parent)
        {
            var node = System.IO.Path.Combine(at.FullName, folder, project, "bin", configuration, output.Name, $"{project}.dll");
            if (File.Exists(node))
                return node;
        }

        throw new InvalidOperationException(
            $"No {project}.dll in configuration {configuration} above {AppContext.BaseDirectory}: build {folder}/{project} first.");
    }
}
