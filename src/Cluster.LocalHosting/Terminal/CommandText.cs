using System.Text.RegularExpressions;
using Cluster.Shared;

namespace Cluster.LocalHosting.Terminal;

/// <summary>The <c>cluster</c> command as it is typed here, so that a command that is printed works when it is pasted.</summary>
internal static partial class CommandText
{
    /// <summary>The variable that tells an AppHost, and then its processes, how the command is typed.</summary>
    public const string Variable = "CLUSTER_COMMAND";

    /// <summary>
    /// For the AppHost: as <c>cluster up</c> was typed, else from the sources that it was built from, else the installed command.
    /// </summary>
    public static string OfAppHost(string dataFolder) => WithData(
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } given ? given
            : OfCheckout(AppContext.BaseDirectory, Environment.CurrentDirectory) ?? "cluster",
        dataFolder,
        Environment.CurrentDirectory);

    /// <summary>For the command itself: as this process was started.</summary>
    public static string OfThisProcess(string workingDirectory) =>
        OfCheckout(AppContext.BaseDirectory, workingDirectory)
        ?? (Environment.ProcessPath is not { } program || Path.GetFileNameWithoutExtension(program) == "dotnet"
            ? $"dotnet {Quote(Environment.GetCommandLineArgs()[0])}"
            : IsOnPath(program) ? Path.GetFileNameWithoutExtension(program) : Quote(program));

    /// <summary>
    /// Adds <c>--data</c> where the command would not find the folder by itself, which it looks for in the working directory and above.
    /// </summary>
    public static string WithData(string command, string dataFolder, string workingDirectory)
    {
        var isFound = Path.GetFileName(dataFolder) == DefaultFolder.Name && IsIn(Path.GetDirectoryName(dataFolder)!, workingDirectory);
        return isFound ? command : $"{command} --data {Quote(dataFolder)}";
    }

    /// <summary>
    /// The command run from its project, when <paramref name="programFolder"/> is a part of the checkout that has it; else null.
    /// </summary>
    public static string? OfCheckout(string programFolder, string workingDirectory)
    {
        for (var at = new DirectoryInfo(programFolder); at is not null; at = at.Parent)
        {
            var project = Path.Combine(at.FullName, "src", "Cluster.Cli");
            if (File.Exists(Path.Combine(project, "Cluster.Cli.csproj")))
            {
                return $"dotnet run --project "
                    + $"{Quote(IsIn(workingDirectory, project) ? Path.GetRelativePath(workingDirectory, project) : project)} --";
            }
        }

        return null;
    }

    /// <summary>A word for the shell, in quotes where it needs them.</summary>
    public static string Quote(string word) =>
        Plain().IsMatch(OperatingSystem.IsWindows() ? word.Replace('\\', '/') : word) ? word
        : OperatingSystem.IsWindows() ? $"\"{word}\""
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static bool IsIn(string folder, string path) =>
        Path.GetRelativePath(folder, path).Split(Path.DirectorySeparatorChar)[0] != "..";

    private static bool IsOnPath(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Any(folder => Path.TrimEndingDirectorySeparator(folder) == Path.GetDirectoryName(program));

    [GeneratedRegex(@"^[\w./:@%+=,-]+$")]
    private static partial Regex Plain();
}
