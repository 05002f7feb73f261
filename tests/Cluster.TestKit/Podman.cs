using System.Diagnostics;

namespace Cluster.TestKit;

/// <summary>One test's containers, on a private network. Disposal removes everything except the images.</summary>
public sealed class Podman : IAsyncDisposable
{
    /// <summary>By default podman raises these limits to a million, which fails where the host's own are lower.</summary>
    private static readonly string[] Limits = ["--ulimit", "nofile=4096:4096", "--ulimit", "nproc=4096:4096"];

    private readonly List<string> _containers = [];
    private readonly List<string> _volumes = [];
    private readonly string _network;

    private Podman(string network) => _network = network;

    /// <summary>Why containers cannot be run here, or null when they can.</summary>
    public static async Task<string?> WhyNotAsync()
    {
        try
        {
            var (code, said) = await TryRunAsync("info");
            return code == 0 ? null : $"podman does not work here: {said}";
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return "podman is not installed here.";
        }
    }

    public static async Task<Podman> StartAsync()
    {
        var network = $"cluster-test-{Guid.NewGuid():N}"[..21];
        await RunAsync("network", "create", network);
        return new Podman(network);
    }

    /// <summary>Builds an image from a folder's Dockerfile, on the base images that the environment names, and returns its id.</summary>
    public static async Task<string> BuildAsync(string context, params string[] options)
    {
        var bases = ((string[])["SDK_IMAGE", "RUNTIME_IMAGE", "OBJECTS_IMAGE"])
            .Where(name => Environment.GetEnvironmentVariable(name) is { Length: > 0 }).Select(name => $"--build-arg={name}");
        var said = await RunAsync(["build", "--quiet", "--isolation", "chroot", "--format", "docker", .. bases, .. options, context]);
        return said.Split('\n')[^1];
    }

    /// <summary>Starts a container, with its name as the host name.</summary>
    public async Task StartAsync(
        string name, string image, IEnumerable<KeyValuePair<string, string?>> environment, string[] options, params string[] command)
    {
        if (!_containers.Contains(name))
            _containers.Add(name);
        await RunAsync(
            [
                "run", "--detach", "--name", NameOf(name), "--hostname", name, "--network", _network, .. Limits,
                .. environment.SelectMany(
                    variable => new[] { "--env", $"{variable.Key.Replace(":", "__", StringComparison.Ordinal)}={variable.Value}" }),
                .. options, image, .. command,
            ]);
    }

    /// <summary>Runs a container to completion and returns its output.</summary>
    public static Task<string> RunToEndAsync(string image, string[] options, params string[] command) =>
        RunAsync(["run", "--rm", .. Limits, .. options, image, .. command]);

    /// <summary>The name of a volume of this test, for the option --volume.</summary>
    public string Volume(string name)
    {
        if (!_volumes.Contains(name))
            _volumes.Add(name);
        return NameOf(name);
    }

    public Task<string> AddressAsync(string name) =>
        RunAsync("inspect", "--format", $"{{{{(index .NetworkSettings.Networks \"{_network}\").IPAddress}}}}", NameOf(name));

    /// <remarks>Avoids podman's <c>--tail</c>, which breaks a line that the container wrote in pieces.</remarks>
    public async Task<string> LogAsync(string name) => string.Join('\n', (await RunAsync("logs", NameOf(name))).Split('\n').TakeLast(2000));

    public async Task<bool> IsHealthyAsync(string name) => (await TryRunAsync("healthcheck", "run", NameOf(name))).ExitCode == 0;

    /// <summary>Sends SIGKILL to the container.</summary>
    public Task KillAsync(string name) => RunAsync("kill", "--signal", "KILL", NameOf(name));

    public Task RestartAsync(string name) => RunAsync("start", NameOf(name));

    /// <summary>Stops the container gracefully, removes it, and returns its exit code.</summary>
    public async Task<string> StopAsync(string name)
    {
        await RunAsync("stop", "--time", "40", NameOf(name));
        var code = await RunAsync("inspect", "--format", "{{.State.ExitCode}}", NameOf(name));
        await RunAsync("rm", "--volumes", NameOf(name));
        _containers.Remove(name);
        return code;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var container in _containers)
            await TryRunAsync("rm", "--force", "--volumes", "--time", "0", NameOf(container));
        foreach (var volume in _volumes)
            await TryRunAsync("volume", "rm", NameOf(volume));
        await TryRunAsync("network", "rm", _network);
    }

    private static async Task<string> RunAsync(params string[] arguments)
    {
        var (code, said) = await TryRunAsync(arguments);
        return code == 0 ? said : throw new InvalidOperationException($"podman {string.Join(' ', arguments)} ended with {code}: {said}");
    }

    private static async Task<(int ExitCode, string Said)> TryRunAsync(params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo("podman", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = (await process.StandardOutput.ReadToEndAsync()).Trim();
        await process.WaitForExitAsync();
        return (process.ExitCode, process.ExitCode == 0 ? output : $"{output}\n{await error}".Trim());
    }

    private string NameOf(string name) => $"{_network}-{name}";
}
