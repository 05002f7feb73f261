using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Cluster.Benchmarks.Servers;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Distance;

/// <summary>
/// Network namespaces with the same delay between any two, and between each and this process. This process routes their packets, because
/// many kernels lack netem. Needs Linux, iproute2 and root.
/// </summary>
internal sealed class DistantNetwork(TimeSpan roundTrip) : IAsyncDisposable
{
    private const int DestinationOffset = 16;

    private readonly string _name = $"far{Environment.ProcessId}";
    private readonly string _subnet = $"10.{Random.Shared.Next(64, 250)}.{Random.Shared.Next(1, 250)}";
    private readonly ConcurrentDictionary<IPAddress, TunDevice> _devices = [];
    private readonly BlockingCollection<(long SentAt, TunDevice To, byte[] Packet)> _underway = [];
    private readonly List<RemoteHost> _hosts = [];
    private volatile bool _isClosed;

    public IReadOnlyList<RemoteHost> Hosts => _hosts;

    public async Task StartAsync(int hosts, CancellationToken stop)
    {
        Run(Deliver);
        await ConnectAsync(1, null, stop);
        for (var number = 2; number < hosts + 2; number++)
        {
            var host = new RemoteHost($"{_name}n{number}", $"{_subnet}.{number}");
            await IpAsync($"netns add {host.Namespace}", stop);
            _hosts.Add(host);
            await ConnectAsync(number, host.Namespace, stop);
        }
    }

    /// <summary>The devices end with this process.</summary>
    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        foreach (var host in _hosts)
            await IpAsync($"netns del {host.Namespace}", CancellationToken.None);
    }

    private static Task IpAsync(string arguments, CancellationToken stop) => ServerProcess.RunAsync("ip", arguments.Split(' '), null, stop);

    private async Task ConnectAsync(int number, string? space, CancellationToken stop)
    {
        var (name, address) = ($"{_name}t{number}", $"{_subnet}.{number}");
        var device = _devices[IPAddress.Parse(address)] = new TunDevice(name);
        var inside = space is null ? "" : $"-n {space} ";
        if (space is not null)
        {
            await IpAsync($"link set {name} netns {space}", stop);
            await IpAsync($"{inside}link set lo up", stop);
        }

        await IpAsync($"{inside}addr add {address}/24 dev {name}", stop);
        await IpAsync($"{inside}link set {name} mtu {TunDevice.MaxPacketBytes} up", stop);
        Run(() => Collect(device));
    }

    private void Run(Action loop) => new Thread(() =>
    {
        try
        {
            loop();
        }
        catch (IOException) when (_isClosed)
        {
            // A device ends with its namespace.
        }
    })
    {
        IsBackground = true,
    }.Start();

    private void Collect(TunDevice from)
    {
        while (true)
        {
            var packet = from.Read();
            var isVersion4 = packet[0] >> 4 == 4;
            if (isVersion4 && _devices.TryGetValue(new IPAddress(packet.AsSpan(DestinationOffset, 4)), out var to))
                _underway.Add((Stopwatch.GetTimestamp(), to, packet));
        }
    }

    private void Deliver()
    {
        foreach (var (sentAt, to, packet) in _underway.GetConsumingEnumerable())
        {
            var left = (roundTrip / 2) - Stopwatch.GetElapsedTime(sentAt);
            if (Math.Round(left.TotalMilliseconds) is > 0 and var milliseconds)
                Thread.Sleep((int)milliseconds);

            to.Write(packet);
        }
    }
}
