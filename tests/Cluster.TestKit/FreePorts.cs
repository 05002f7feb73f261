using System.Net;
using System.Net.Sockets;

namespace Cluster.TestKit;

/// <summary>Ports of loopback that nobody listens on.</summary>
public static class FreePorts
{
    /// <summary>The range lies above the ports that browsers refuse, and below those of AppHosts and outgoing connections.</summary>
    private const int First = 10_100, Blocks = 198, BlockSize = 50;

    private static readonly Lock Gate = new();
    private static readonly Queue<int> Unused = [];

    /// <summary>A UDP socket on a block's first port keeps other test processes out of the block.</summary>
    private static readonly List<Socket> Claims = [];

    /// <summary>Never gives a port twice, even to two processes: its server may not listen yet, or may be restarting.</summary>
    public static int[] Take(int count)
    {
        lock (Gate)
            return [.. Enumerable.Range(0, count).Select(_ => TakeOne())];
    }

    private static int TakeOne()
    {
        while (true)
        {
            if (Unused.Count == 0)
                ClaimBlock();

            // It does not listen: a process that is being started holds a copy until exec, and a listener would block the port.
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            var port = Unused.Dequeue();
            if (TryBind(probe, port))
                return port;
        }
    }

    private static void ClaimBlock()
    {
        Claims.Add(new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        var first = Enumerable.Range(0, Blocks).Shuffle().Select(block => First + (block * BlockSize))
            .FirstOrDefault(port => TryBind(Claims[^1], port));
        if (first == 0)
            throw new InvalidOperationException("The tests have used all their ports. Run fewer test processes at once.");
        foreach (var port in Enumerable.Range(first + 1, BlockSize - 1))
            Unused.Enqueue(port);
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
