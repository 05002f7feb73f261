using System.Diagnostics;
using System.Text.Json;

namespace Cluster.Programs.Cli;

/// <summary>Runs the CLI as a child process.</summary>
/// <param name="folder">The working directory.</param>
/// <param name="program">The path of an installed CLI, or null for the one built with these tests.</param>
internal sealed class ClusterCommand(string folder, string? program = null)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>The output folder, bin/CONFIGURATION/FRAMEWORK, which is the same for the tests and the programs.</summary>
    private static readonly string Output = Path.Combine(
        "bin", new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name, new DirectoryInfo(AppContext.BaseDirectory).Name);

    public static string Repository { get; } = TestKit.Repository.Root;

    /// <summary>Returns the path of a project's built assembly.</summary>
    public static string Built(string project, string assembly) => Path.Combine(Repository, project, Output, assembly);

    /// <summary>Additional environment variables for later commands.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public Process Start(params string[] args)
    {
        var info = new ProcessStartInfo(
            program ?? "dotnet", [.. program is null ? [Built("src/Cluster.Cli", "Cluster.Cli.dll")] : Array.Empty<string>(), .. args])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        // Aspire probes for a container engine at startup. Tests must not use the machine's.
        info.Environment["DOCKER_HOST"] = $"unix://{folder}/none.sock";
        foreach (var (name, value) in args is ["up", ..] ? FreePorts.ForAppHost().Concat(Variables) : Variables)
            info.Environment[name] = value;

        return Process.Start(info)!;
    }

    /// <summary>Runs a command and waits for it to exit.</summary>
    public async Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] args)
    {
        using var process = Start(args);
        var output = process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        return (process.ExitCode, await output, await error);
    }

    /// <summary>Runs a command that must succeed, with <c>--json</c>, and returns its document.</summary>
    public async Task<JsonElement> DocumentAsync(params string[] args)
    {
        var (exitCode, output, error) = await RunAsync([.. args, "--json"]);
        Assert.True(exitCode == 0, $"{string.Join(' ', args)} ended with {exitCode}: {error}");
        return JsonElement.Parse(output);
    }

    /// <summary>The processes whose command line or environment names this folder.</summary>
    public static IReadOnlyList<string> ProcessesOf(string folder) =>
    [
        .. Directory.EnumerateDirectories("/proc")
            .Where(path => int.TryParse(Path.GetFileName(path), out var id) && id != Environment.ProcessId)
            .Select(path => (Command: Read(path, "cmdline"), Environment: Read(path, "environ")))
            .Where(process => (process.Command + process.Environment).Contains(folder, StringComparison.Ordinal))
            .Select(process => process.Command),
    ];

    private static string Read(string path, string file)
    {
        try
        {
            return File.ReadAllText(Path.Combine(path, file)).Replace('\0', ' ');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has exited, or belongs to another user.
            return "";
        }
    }
}
