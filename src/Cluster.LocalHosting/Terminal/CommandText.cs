using System.Text.RegularExpressions;
using Cluster.Shared;

namespace Cluster.LocalHosting.Terminal;

/// <summary>Determines how the user invokes the CLI, so that printed commands work when pasted.</summary>
internal static partial class CommandText
{
    /// <summary>The variable that passes the CLI invocation to the AppHost and its processes.</summary>
    public const string Variable = "CLUSTER_COMMAND";

    /// <summary>
    /// For the AppHost: the invocation that ran <c>cluster up</c>, or else the CLI project in its checkout, or else the installed CLI.
    /// </summary>
    public static string OfAppHost(string dataFolder) => WithData(
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } given ? given
            : OfCheckout(AppContext.BaseDirectory, Environment.CurrentDirectory) ?? "cluster",
        dataFolder,
        Environment.CurrentDirectory);

    /// <summary>For the CLI: the invocation that started this process.</summary>
    public static string OfThisProcess(string workingDirectory) =>
        OfCheckout(AppContext.BaseDirectory, workingDirectory)
        ?? (Environment.ProcessPath is not { } program || Path.GetFileNameWithoutExtension(program) == "dotnet"
            ? $"dotnet {Quote(Environment.GetCommandLineArgs()[0])}"
            : IsOnPath(program) ? Path.GetFileNameWithoutExtension(program) : Quote(program));

    /// <summary>Adds <c>--data</c> unless the CLI would find the folder in or above the working directory.</summary>
    public static string WithData(string command, string dataFolder, string workingDirectory)
    {
        var isFound = Path.GetFileName(dataFolder) == DefaultFolder.Name && IsIn(Path.GetDirectoryName(dataFolder)!, workingDirectory);
        return isFound ? command : $"{command} --data {Quote(dataFolder)}";
    }

    /// <summary>
    /// Returns the command that runs the CLI project if <paramref name="programFolder"/> is in a checkout, otherwise null.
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

    /// <summary>Quotes a shell argument if necessary. On Windows, only double quotes suit both PowerShell and cmd.exe.</summary>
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
