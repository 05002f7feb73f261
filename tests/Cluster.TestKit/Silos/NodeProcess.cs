using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;

namespace Cluster.TestKit.Silos;

/// <summary>A silo in a process of its own.</summary>
internal sealed class NodeProcess : IDisposable
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };

    private readonly Process _process;
    private readonly string _url;

    private NodeProcess(string name, Process process, string url, string logFile, SiloChecks checks)
    {
        Name = name;
        Exit = checks.WatchExit(name, process);
        _process = process;
        _url = url;
        LogFile = logFile;
    }

    public string Name { get; }

    public string LogFile { get; }

    private TextWriter Output { get; init; } = TextWriter.Null;

    public SiloExit Exit { get; }

    /// <summary>The silo's output so far.</summary>
    public string Log
    {
        get
        {
            using var reader = new StreamReader(new FileStream(LogFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            return reader.ReadToEnd();
        }
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public int ExitCode => _process.ExitCode;

    public static NodeProcess Start(
        string name, IReadOnlyDictionary<string, string?> settings, string url, string logFile, SiloChecks checks,
        string? networkNamespace = null, string? program = null)
    {
        // ip execs the program, so its process id is the silo's.
        var assembly = program ?? NodeAssembly();
        string[] command = networkNamespace is null ? ["dotnet", assembly] : ["ip", "netns", "exec", networkNamespace, "dotnet", assembly];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetDirectoryName(logFile)!,
        };
        foreach (var (key, value) in settings)
            start.Environment[key.Replace(":", "__", StringComparison.Ordinal)] = value;

        start.Environment["Orleans__Name"] = name;
        start.Environment["ASPNETCORE_URLS"] = url;
        var process = Process.Start(start)!;
        var log = TextWriter.Synchronized(new StreamWriter(logFile, append: true) { AutoFlush = true });
        process.OutputDataReceived += (_, line) => log.WriteLine(line.Data);
        process.ErrorDataReceived += (_, line) => log.WriteLine(line.Data);
        var node = new NodeProcess(name, process, url, logFile, checks) { Output = log };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return node;
    }

    /// <summary>
    /// Returns the status from <c>/health</c> (Healthy, Degraded or Unhealthy) and the descriptions of the checks that are not healthy.
    /// Returns null if the silo does not respond.
    /// </summary>
    public async Task<(string Status, string Reasons)?> ReadHealthAsync()
    {
        try
        {
            using var response = await Http.GetAsync($"{_url}/health");
            var health = await response.Content.ReadFromJsonAsync<JsonElement>();
            var reasons = health.GetProperty("entries").EnumerateObject()
                .Where(entry => entry.Value.GetProperty("status").GetString() != "Healthy")
                .Select(entry => $"{entry.Name}: {entry.Value.GetProperty("description").GetString()}");
            return (health.GetProperty("status").GetString()!, string.Join("; ", reasons));
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return null;
        }
    }

    /// <summary>Returns the status code of a path such as <c>/settled</c>, or 0 if the silo does not respond.</summary>
    public async Task<int> ProbeAsync(string path) => (await GetAsync(path)).Status;

    /// <summary>Like <see cref="ProbeAsync"/>, but also returns the body.</summary>
    public async Task<(int Status, string Body)> GetAsync(string path)
    {
        try
        {
            using var response = await Http.GetAsync($"{_url}{path}");
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return (0, "");
        }
    }

    /// <summary>Sends SIGKILL.</summary>
    public void Kill()
    {
        Exit.Request();
        _process.Kill();
    }

    /// <summary>Sends a signal by name, such as STOP or CONT. A paused silo may be evicted.</summary>
    public void Signal(string signal)
    {
        if (signal == "STOP")
            Exit.Allow(SiloExit.Evicted);

        using var kill = Process.Start("kill", [$"-{signal}", $"{_process.Id}"]);
        kill.WaitForExit();
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public async Task StopAsync()
    {
        Exit.Request();
        using (var kill = Process.Start("kill", ["-TERM", $"{_process.Id}"]))
            await kill.WaitForExitAsync();

        await _process.WaitForExitAsync();
    }

    public void Dispose()
    {
        if (!_process.HasExited)
            Kill();

        // This also waits for the last lines of output.
        _process.WaitForExit();
        Exit.Dispose();
        _process.Dispose();
        Output.Dispose();
    }

    /// <summary>The path of Cluster.Node in the same build configuration as these tests.</summary>
    public static string NodeAssembly() => AssemblyOf("src", "Cluster.Node");

    /// <summary>The path of a project's assembly in the same build configuration as these tests.</summary>
    public static string AssemblyOf(string folder, string project)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(Repository.Root, folder, project, "bin", output.Parent!.Name, output.Name, $"{project}.dll");
    }
}
