using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cluster.TestKit.Silos;

/// <summary>One silo in a process of its own.</summary>
internal sealed class SiloProcess : IDisposable
{
    private readonly Process _process;
    private readonly SiloExit? _exit;
    private readonly ConcurrentQueue<string> _output = new();

    private SiloProcess(string name, int siloPort, Uri url, ProcessStartInfo start, SiloChecks? checks)
    {
        Name = name;
        SiloPort = siloPort;
        Url = url;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.Start();
        _exit = checks?.WatchExit(name, _process);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Name { get; }

    public int SiloPort { get; }

    public Uri Url { get; }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>The silo's output so far, for failure messages.</summary>
    public string Output => string.Join('\n', _output);

    public static SiloProcess Start(
        string nodeAssembly, string name, IReadOnlyDictionary<string, string> environment, SiloChecks? checks = null,
        RemoteHost? host = null)
    {
        var ports = FreePorts.Take(3);
        var url = new Uri($"http://{host?.Address ?? "127.0.0.1"}:{ports[2]}");
        string[] command = ["dotnet", "exec", nodeAssembly];
        command = host?.Running(command) ?? command;
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (key, value) in environment)
            start.Environment[key] = value;

        if (host is not null)
            start.Environment["Orleans__Endpoints__AdvertisedIPAddress"] = host.Address;

        start.Environment["Orleans__Name"] = name;
        start.Environment["Orleans__Endpoints__SiloPort"] = ports[0].ToString();
        start.Environment["Orleans__Endpoints__GatewayPort"] = ports[1].ToString();
        start.Environment["ASPNETCORE_URLS"] = url.ToString();
        var silo = new SiloProcess(name, ports[0], url, start, checks);
        checks?.WatchHealth(name, url, ports[1], SettingsOf(environment), silo._exit!.Ended);
        return silo;
    }

    /// <summary>Environment variables as configuration keys.</summary>
    public static Dictionary<string, string?> SettingsOf(IReadOnlyDictionary<string, string> environment) =>
        environment.ToDictionary(setting => setting.Key.Replace("__", ":", StringComparison.Ordinal), string? (setting) => setting.Value);

    /// <summary>Waits until the silo reports that it is ready.</summary>
    public async Task WaitUntilHealthyAsync(HttpClient http, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (HasExited)
            {
                await _process.WaitForExitAsync(cancellationToken); // Drains the output.
                throw new InvalidOperationException($"{Name} ended with exit code {_process.ExitCode}:\n{Output}");
            }

            try
            {
                using var answer = await http.GetAsync(new Uri(Url, "health"), cancellationToken);
                if (answer.IsSuccessStatusCode)
                    return;
            }
            catch (HttpRequestException)
            {
                // The silo is not listening yet.
            }
            catch (TaskCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The silo is listening, but too busy to respond within the client's timeout.
            }

            await Task.Delay(100, cancellationToken);
        }
    }

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public void Kill()
    {
        _exit?.Request();
        _process.Kill();
        _process.WaitForExit();
    }

    /// <summary>Sends SIGTERM, so that the silo drains and exits. Does not wait for the exit.</summary>
    public void Stop()
    {
        _exit?.Request();
        using var kill = Process.Start("kill", ["-TERM", Id.ToString()]);
        kill.WaitForExit();
    }

    public void Dispose()
    {
        if (!_process.HasExited)
            Kill();

        _exit?.Dispose();
        _process.Dispose();
    }

    private void Keep(string? line)
    {
        if (line is not null)
            _output.Enqueue(line);
    }
}
