using Cluster.LocalHosting.Engine;

namespace Cluster.Cli.Up;

/// <summary>An AppHost that can be started.</summary>
/// <param name="Path">Its project file, or its published assembly.</param>
/// <param name="WorkingDirectory">Where it runs, and so where its <c>.cluster</c> folder goes by default.</param>
internal sealed record AppHostProgram(string Path, string WorkingDirectory)
{
    /// <summary>True for a project that has to be built first.</summary>
    public bool IsProject => !Path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Finds the AppHost to start: <paramref name="project"/> if specified, then the nearest Cluster AppHost in or above the working
    /// directory, which runs where it was found, and finally the one bundled with the CLI.
    /// </summary>
    /// <exception cref="CommandFailedException">There is none, or more than one (exit code 2).</exception>
    public static AppHostProgram Find(string? project, string workingDirectory, string toolFolder)
    {
        if (project is not null)
            return new AppHostProgram(Named(System.IO.Path.GetFullPath(project, workingDirectory)), workingDirectory);

        for (var at = new DirectoryInfo(workingDirectory); at is not null; at = at.Parent)
        {
            if (InFolder(at.FullName) is { } found)
                return new AppHostProgram(found, at.FullName);
        }

        // Every build of the CLI contains the engine, but only the packed tool contains the programs that it starts.
        return File.Exists(ClusterPrograms.In(toolFolder).Silo)
            ? new AppHostProgram(System.IO.Path.Combine(toolFolder, "Cluster.LocalHosting.dll"), workingDirectory)
            : throw Refused($"Found no Cluster AppHost in {workingDirectory} or above. Specify one with --project PATH.");
    }

    private static string Named(string path)
    {
        if (File.Exists(path))
            return path;

        if (!Directory.Exists(path))
            throw Refused($"--project {path} does not exist. Specify an AppHost's project file or its folder.");

        return Directory.GetFiles(path, "*.csproj") switch
        {
            [var one] => one,
            [] => throw Refused($"--project {path} contains no project. Specify an AppHost's project file or its folder."),
            var several => throw Ambiguous(several),
        };
    }

    private static string? InFolder(string folder)
    {
        var usual = System.IO.Path.Combine(folder, "AppHost", "AppHost.csproj");
        if (File.Exists(usual) && TakesOurOptions(usual))
            return usual;

        var named = Directory.EnumerateFiles(folder, "*.AppHost.csproj")
            .Concat(Directory.EnumerateDirectories(folder, "*.AppHost")
                .SelectMany(inner => Directory.EnumerateFiles(inner, "*.AppHost.csproj")))
            .Where(TakesOurOptions)
            .Order(StringComparer.Ordinal)
            .ToList();
        return named.Count > 1 ? throw Ambiguous(named) : named.SingleOrDefault();
    }

    /// <summary>Any other AppHost would start a team's whole application, and ignore the options of the command.</summary>
    private static bool TakesOurOptions(string project) =>
        Directory.EnumerateFiles(System.IO.Path.GetDirectoryName(project)!, "*.cs")
            .Any(source => File.ReadAllText(source).Contains("ClusterApplication.CreateBuilder", StringComparison.Ordinal));

    private static CommandFailedException Ambiguous(IEnumerable<string> projects) =>
        Refused($"Found more than one project: {string.Join(", ", projects)}. Choose one with --project PATH.");

    private static CommandFailedException Refused(string message) => new(ExitCode.Usage, message);
}
