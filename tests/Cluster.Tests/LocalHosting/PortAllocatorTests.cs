using System.Net;
using System.Net.Sockets;
using Cluster.LocalHosting.Processes;

namespace Cluster.Tests.LocalHosting;

public sealed class PortAllocatorTests
{
    [Fact]
    public void TakeFor_InTheNextRun_GivesTheSamePort()
    {
        // Another program may use the port of one folder, but not those of most.
        var folders = Enumerable.Range(0, 20).Select(number => $"/data/{number}").ToList();
        var (first, second) = (new PortAllocator(), new PortAllocator());

        Assert.InRange(folders.Count(folder => first.TakeFor(folder) == second.TakeFor(folder)), 11, 20);
        Assert.Equal(3, Enumerable.Range(0, 3).Select(_ => first.TakeFor("/data/again")).Distinct().Count());
    }

    [Fact]
    public void Take_ManyTimes_GivesNoPortTwice()
    {
        var allocator = new PortAllocator();

        var ports = Enumerable.Range(0, 200).Select(_ => allocator.Take()).ToList();

        Assert.Equal(ports.Count, ports.Distinct().Count());
        Assert.All(ports, port => Assert.InRange(port, 20_000, 31_999));
    }

    [Fact]
    public void IsFree_WhileSomeoneListens_IsFalse()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        Assert.False(PortAllocator.IsFree(((IPEndPoint)listener.LocalEndpoint).Port));
    }
}
