using System.Text.RegularExpressions;
using Cluster.LocalHosting.Processes;

namespace Cluster.LocalHosting.Servers;

/// <summary>A server's executable found on this machine.</summary>
/// <param name="Name">The command name, such as <c>redis-server</c>.</param>
/// <param name="Path">An absolute path.</param>
/// <param name="Version">The version that it reports.</param>
internal sealed record ServerProgram(string Name, string Path, string Version)
{
    public const string Garnet = "garnet-server";

    public override string ToString() => $"{Name} {Version}";
}

/// <summary>Finds the servers that are installed on this machine.</summary>
internal sealed partial class MachineServers(ProcessLauncher launcher)
{
    private static readonly string[] UsualFolders =
    [
        "/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin", "/opt/homebrew/bin", "/snap/bin",
        Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dotnet", "tools"),
    ];

    private static readonly string[] PostgresFolders =
    [
        "/usr/lib/postgresql/*/bin",
        "/usr/pgsql-*/bin",
        "/usr/libexec/postgresql*",
        "/usr/local/pgsql/bin",
        "/opt/homebrew/opt/postgresql*/bin",
        "/usr/local/opt/postgresql*/bin",
        "/Applications/Postgres.app/Contents/Versions/*/bin",
    ];

    private static IEnumerable<string> SearchPath =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Where(Path.IsPathFullyQualified).Concat(UsualFolders);

    /// <summary>A program on PATH or in the usual folders, as an absolute path, or null.</summary>
    public static string? FindExecutable(string name) =>
        SearchPath.Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? $"{name}.exe" : name)).FirstOrDefault(File.Exists);

    /// <summary>The first of the named programs that is found and runs, or null.</summary>
    public async Task<ServerProgram?> FindAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        foreach (var name in names)
        {
            if (FindExecutable(name) is { } path && await VersionOfAsync(path, cancellationToken) is { } version)
                return new ServerProgram(name, path, version);
        }

        return null;
    }

    /// <summary>Finds all working PostgreSQL installations, newest first.</summary>
    public async Task<IReadOnlyList<PostgresInstallation>> FindPostgresAsync(CancellationToken cancellationToken)
    {
        var found = new List<PostgresInstallation>();
        foreach (var folder in SearchPath.Concat(PostgresFolders.SelectMany(Expand)).Where(f => File.Exists(Path.Combine(f, "initdb")))
            .Distinct())
        {
            if (await VersionOfAsync(Path.Combine(folder, "postgres"), cancellationToken) is { } version)
                found.Add(new PostgresInstallation(folder, version, null));
        }

        return [.. found.DistinctBy(i => i.Version).OrderByDescending(i => Version.Parse(i.Version))];
    }

    private static IEnumerable<string> Expand(string pattern) => pattern.Split('/', StringSplitOptions.RemoveEmptyEntries).Aggregate(
        (IEnumerable<string>)["/"],
        (folders, part) => folders.Where(Directory.Exists).SelectMany(folder => Directory.EnumerateDirectories(folder, part)));

    /// <summary>Returns the version that <c>--version</c> prints, or null if the program does not run or cannot be used.</summary>
    private async Task<string?> VersionOfAsync(string path, CancellationToken cancellationToken)
    {
        // Without signals, a server could only be killed.
        if (OperatingSystem.IsWindows())
            return null;

        try
        {
            var (exitCode, output) = await launcher.CaptureAsync(
                new ProcessSpec(path, ["--version"], ProcessEnvironment.Inherited(), "/"), cancellationToken);
            return exitCode == 0 && VersionNumber().Match(output) is { Success: true } version ? version.Value : null;
        }
        catch (CannotStartException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\d+\.\d+(\.\d+)?")]
    private static partial Regex VersionNumber();
}
