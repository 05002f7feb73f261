using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace Cluster.TestKit.Silos;

/// <summary>
/// The rules of every fault test: a silo ends only when the test asks for it, and is not healthy while calls through it keep failing.
/// </summary>
internal sealed class SiloChecks
{
    private readonly ConcurrentQueue<string> _violations = new();
    private readonly ConcurrentQueue<SiloExit> _exits = new();
    private readonly ConcurrentQueue<Task> _probes = new();

    /// <summary>Checks how a silo ends. Call it before the process's output is read.</summary>
    public SiloExit WatchExit(string name, Process process)
    {
        var exit = new SiloExit(name, process);
        _exits.Enqueue(exit);
        return exit;
    }

    /// <summary>Compares a silo's health with calls through its gateway, until it ends.</summary>
    public void WatchHealth(string silo, Uri url, int gatewayPort, IReadOnlyDictionary<string, string?> settings, CancellationToken end) =>
        _probes.Enqueue(Task.Run(async () =>
        {
            var probe = new HealthProbe(url, new IPEndPoint(IPAddress.Parse(url.Host), gatewayPort), settings);
            await probe.RunAsync(violation => _violations.Enqueue($"{silo} {violation}"), end);
        }, CancellationToken.None));

    /// <summary>Waits for the probes, once all silos have ended.</summary>
    public Task DrainAsync() => Task.WhenAll(_probes);

    /// <summary>Fails the test if a rule was broken since the last call.</summary>
    public void Verify()
    {
        var found = _exits.Select(exit => exit.TakeViolation()).OfType<string>().ToList();
        while (_violations.TryDequeue(out var violation))
            found.Add(violation);

        Assert.True(found.Count == 0, string.Join("\n\n", found));
    }
}
