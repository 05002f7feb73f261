using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Cluster.TestKit;

/// <summary>Allocates unused loopback ports.</summary>
public static class FreePorts
{
    /// <summary>The range lies above the ports that browsers refuse, and below those of local silos and outgoing connections.</summary>
    private const int First = 10_100, Blocks = 198, BlockSize = 50;

    private static readonly Lock Gate = new();
    private static readonly Queue<int> Unused = [];

    /// <summary>A UDP socket on a block's first port keeps other test processes out of the block.</summary>
    private static readonly List<Socket> Claims = [];

    /// <summary>Never returns a port twice, even across processes: the port's server may not be listening yet, or be restarting.</summary>
    public static int[] Take(int count)
    {
        lock (Gate)
            return [.. Enumerable.Range(0, count).Select(_ => TakeOne())];
    }

    /// <summary>
    /// Returns environment variables that give an AppHost its own block. By default, Aspire picks HTTP ports from the tests' range, long
    /// before its programs listen on them.
    /// </summary>
    public static Dictionary<string, string> ForAppHost()
    {
        lock (Gate)
        {
            var ports = ClaimBlock();
            return new()
            {
                ["DcpPublisher__ProxylessEndpointPortRangeStart"] = ports[0].ToString(CultureInfo.InvariantCulture),
                ["DcpPublisher__ProxylessEndpointPortRangeEnd"] = ports[^1].ToString(CultureInfo.InvariantCulture),
            };
        }
    }

    private static int TakeOne()
    {
        while (true)
        {
            if (Unused.Count == 0)
                Array.ForEach(ClaimBlock(), Unused.Enqueue);

            // Bind without listening: a forked child holds a copy of the socket until exec, and a listener would block the port.
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            var port = Unused.Dequeue();
            if (TryBind(probe, port))
                return port;
        }
    }

    private static int[] ClaimBlock()
    {
        Claims.Add(new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        var first = Enumerable.Range(0, Blocks).Shuffle().Select(block => First + (block * BlockSize))
            .FirstOrDefault(port => TryBind(Claims[^1], port));
        if (first == 0)
            throw new InvalidOperationException("The tests have used all their ports. Run fewer test processes at once.");
        return [.. Enumerable.Range(first + 1, BlockSize - 1)];
    }

    private static bool TryBind(Socket socket, int port)
    {
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            return false;
        }
    }
}
