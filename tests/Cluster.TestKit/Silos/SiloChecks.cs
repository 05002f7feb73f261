using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace Cluster.TestKit.Silos;

/// <summary>
/// The invariants of every fault test: a silo exits only on request, and does not report healthy while calls through it keep failing.
/// </summary>
internal sealed class SiloChecks
{
    private readonly ConcurrentQueue<string> _violations = new();
    private readonly ConcurrentQueue<SiloExit> _exits = new();
    private readonly ConcurrentQueue<Task> _probes = new();

    /// <summary>Watches for an unexpected exit. Call it before reading the process's output.</summary>
    public SiloExit WatchExit(string name, Process process)
    {
        var exit = new SiloExit(name, process);
        _exits.Enqueue(exit);
        return exit;
    }

    /// <summary>Compares a silo's reported health with calls through its gateway, until the silo exits.</summary>
    public void WatchHealth(string silo, Uri url, int gatewayPort, IReadOnlyDictionary<string, string?> settings, CancellationToken end) =>
        _probes.Enqueue(Task.Run(async () =>
        {
            var probe = new HealthProbe(url, new IPEndPoint(IPAddress.Parse(url.Host), gatewayPort), settings);
            await probe.RunAsync(violation => _violations.Enqueue($"{silo} {violation}"), end);
        }, CancellationToken.None));

    /// <summary>Waits for the probes to finish. Call it after all silos have exited.</summary>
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
