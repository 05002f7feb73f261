using Cluster.TestKit.Silos;

namespace Cluster.Faults.Containers;

/// <summary>Applies the health rule of <see cref="SiloChecks"/> to silos in containers, and fails the test when it is disposed.</summary>
internal sealed class ContainerHealth(IReadOnlyDictionary<string, string?> clientSettings) : IAsyncDisposable
{
    private const int GatewayPort = 30000;

    private readonly SiloChecks _checks = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly HashSet<Uri> _watched = [];

    public void Watch(string name, Uri url)
    {
        if (_watched.Add(url))
            _checks.WatchHealth(name, url, GatewayPort, clientSettings, _ended.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _checks.DrainAsync();
        _ended.Dispose();
        _checks.Verify();
    }
}
