using System.Diagnostics;

namespace Cluster.TestKit.Silos;

/// <summary>A Redis server with a Sentinel on each of three machines, started by the script of the deployment guide.</summary>
internal sealed class SentinelGroup : IDisposable
{
    private const string Password = "secret";

    private static readonly string[] Programs = ["redis-server", "redis-cli"];

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, Process> _scripts = [];
    private readonly SiloNetwork _network;
    private readonly string[] _machines;

    /// <summary>Starts the servers, or skips the test if Redis is not installed.</summary>
    public SentinelGroup(SiloNetwork network, string[] machines)
    {
        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        Assert.SkipUnless(
            Programs.All(program => path.Any(folder => File.Exists(Path.Combine(folder, program)))),
            "Redis Sentinel is not installed here; install the package redis-server, which includes it, to run this test.");
        (_network, _machines) = (network, machines);
        foreach (var machine in machines)
            Start(machine);
    }

    public string ConnectionString =>
        $"{string.Join(',', _machines.Select(machine => $"{_network.AddressOf(machine)}:26379"))},serviceName=cluster,password={Password}";

    /// <summary>Starts a machine's server and Sentinel. A restart keeps their data.</summary>
    public void Start(string machine)
    {
        var addresses = _machines.Prepend(machine).Select(_network.AddressOf);
        string[] script = [Path.Combine(Repository.Root, "deploy", "start-redis"), .. addresses];
        var process = Process.Start(new ProcessStartInfo("ip", ["netns", "exec", _network.NamespaceOf(machine), .. script])
        {
            WorkingDirectory = Directory.CreateDirectory(_folder.File(machine)).FullName,
            Environment = { ["REDIS_PASSWORD"] = Password },
            RedirectStandardOutput = true,
        })!;
        process.OutputDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        _scripts.Add(machine, process);
    }

    public void Kill(string machine)
    {
        _scripts.Remove(machine, out var script);
        using (script)
        {
            script!.Kill(entireProcessTree: true);
            script.WaitForExit();
        }
    }

    /// <summary>Waits until each Sentinel knows the other two, and two replicas that follow the primary. Returns its machine.</summary>
    public async Task<string> SettleAsync()
    {
        foreach (var machine in _machines)
        {
            await Eventually.GivesAsync(
                () => AskAsync(machine, "ckquorum"), lines => lines[0].StartsWith("OK 3", StringComparison.Ordinal));
            await Eventually.GivesAsync(() => AskAsync(machine, "replicas"), lines => lines.Count(line => line == "ok") == 2);
        }

        var primary = (await AskAsync(_machines[0], "get-master-addr-by-name"))[0];
        return _machines.Single(machine => _network.AddressOf(machine) == primary);
    }

    public void Dispose()
    {
        foreach (var machine in _scripts.Keys.ToList())
            Kill(machine);

        _folder.Dispose();
    }

    private async Task<string[]> AskAsync(string machine, string command)
    {
        string[] arguments = ["-h", _network.AddressOf(machine), "-p", "26379", "sentinel", command, "cluster"];
        using var cli = Process.Start(new ProcessStartInfo("redis-cli", arguments)
        {
            Environment = { ["REDISCLI_AUTH"] = Password },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        return (await cli.StandardOutput.ReadToEndAsync()).Split('\n');
    }
}
