using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Cluster.TestKit.Silos;

/// <summary>
/// A network namespace for each host (a silo or a store), all on one bridge. nftables rules inside the namespaces isolate hosts from each
/// other, while clients on this machine reach them all. Needs Linux, iproute2, nftables and network admin privileges.
/// </summary>
internal sealed class SiloNetwork : IDisposable
{
    private const string Chain = "inet partition incoming";

    /// <summary>No name is used twice: the devices of a deleted namespace stay until its last socket is gone.</summary>
    private static int _made;

    private readonly string _prefix =
        string.Create(CultureInfo.InvariantCulture, $"cl{Environment.ProcessId % 100_000}x{Interlocked.Increment(ref _made)}");

    private readonly string _subnet = string.Create(
        CultureInfo.InvariantCulture, $"10.{Random.Shared.Next(64, 250)}.{Random.Shared.Next(1, 250)}");
    private readonly List<string> _hosts = [];
    private readonly Dictionary<string, string> _addresses = [];
    private int _lastAddress = 10;

    private SiloNetwork()
    {
    }

    private string Bridge => _prefix + "b";

    /// <summary>Creates a network, or returns the reason why this machine cannot.</summary>
    public static async Task<(SiloNetwork? Network, string Reason)> TryCreateAsync(IEnumerable<string> hosts)
    {
        var network = new SiloNetwork();
        try
        {
            await network.CreateAsync(hosts);
            return (network, "");
        }
        catch (Exception failure) when (failure is IOException or Win32Exception)
        {
            network.Dispose();
            return (null, $"Silos cannot be cut off here, since no network namespaces with nftables can be made: {failure.Message}");
        }
    }

    public string AddressOf(string host) => _addresses[host];

    public string NamespaceOf(string host) => string.Create(CultureInfo.InvariantCulture, $"{_prefix}n{Index(host)}");

    /// <summary>Drops all packets between hosts on different sides.</summary>
    public Task SplitAsync(params string[][] sides) => SplitAsync(sides, "drop");

    /// <summary>Rejects all packets between the sides with "port unreachable", so that connections are refused.</summary>
    public Task RejectAsync(params string[][] sides) => SplitAsync(sides, "reject");

    /// <summary>Drops packets in one direction, at the receiver. A rule at the sender would cause a socket error there.</summary>
    public Task DropAsync(IEnumerable<string> from, string to) => CutAsync(from, to, "drop");

    /// <summary>Heals all network partitions.</summary>
    public Task HealAsync() => Task.WhenAll(_hosts.Select(host => FilterAsync(host, $"flush chain {Chain}")));

    /// <summary>Takes a host's link down or up. A host without it is silent to all others, and to clients.</summary>
    public Task SetLinkAsync(string host, bool isUp) => RunAsync(Inside(host, $"link set eth0 {(isUp ? "up" : "down")}"));

    /// <summary>Gives a host a new address, like a recreated pod. The old address stops responding.</summary>
    public async Task ReaddressAsync(string host)
    {
        _addresses[host] = string.Create(CultureInfo.InvariantCulture, $"{_subnet}.{++_lastAddress}");
        await RunAsync(Inside(host, "addr flush dev eth0"));
        await RunAsync(Inside(host, $"addr add {AddressOf(host)}/24 dev eth0"));
    }

    public void Dispose()
    {
        foreach (var host in _hosts)
            Run($"netns del {NamespaceOf(host)}");
        Run($"link del {Bridge}");
    }

    private int Index(string host) => _hosts.IndexOf(host) is var index and >= 0
        ? index + 1
        : throw new ArgumentException($"{host} is not in this network.", nameof(host));

    private string Inside(string host, string command) => $"-n {NamespaceOf(host)} {command}";

    private Task SplitAsync(string[][] sides, string verdict) => Task.WhenAll(
        sides.SelectMany(side => side.Select(host => CutAsync(sides.SelectMany(other => other).Except(side), host, verdict))));

    private Task CutAsync(IEnumerable<string> from, string to, string verdict) =>
        FilterAsync(to, $"add rule {Chain} ip saddr {{ {string.Join(", ", from.Select(AddressOf))} }} {verdict}");

    private Task FilterAsync(string host, string command) => RunAsync($"netns exec {NamespaceOf(host)} nft {command}");

    private async Task CreateAsync(IEnumerable<string> hosts)
    {
        await RunAsync($"link add {Bridge} type bridge");
        await RunAsync($"addr add {_subnet}.1/24 dev {Bridge}");
        await RunAsync($"link set {Bridge} up");
        foreach (var host in hosts)
        {
            _hosts.Add(host);
            var outside = string.Create(CultureInfo.InvariantCulture, $"{_prefix}v{Index(host)}");
            await RunAsync($"netns add {NamespaceOf(host)}");
            await RunAsync($"link add {outside} type veth peer name eth0 netns {NamespaceOf(host)}");
            await RunAsync($"link set {outside} master {Bridge} up");
            await ReaddressAsync(host);
            await RunAsync(Inside(host, "link set eth0 up"));
            await RunAsync(Inside(host, "link set lo up"));
            await FilterAsync(host, $"add table inet partition; add chain {Chain} {{ type filter hook input priority 0; }}");
        }
    }

    private static void Run(string arguments)
    {
        using var ip = Start(arguments);
        ip?.WaitForExit();
    }

    private static async Task RunAsync(string arguments)
    {
        using var ip = Start(arguments) ?? throw new IOException("ip could not be started.");
        var error = await ip.StandardError.ReadToEndAsync();
        await ip.WaitForExitAsync();
        if (ip.ExitCode != 0)
            throw new IOException($"ip {arguments}: {error.Trim()}");
    }

    private static Process? Start(string arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("ip", arguments) { RedirectStandardError = true });
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
