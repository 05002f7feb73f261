using System.Net;
using System.Net.Sockets;

namespace Cluster.TestKit;

/// <summary>Ports of loopback that nobody listens on.</summary>
public static class FreePorts
{
    private static readonly Lock Gate = new();
    private static readonly HashSet<int> Given = [];

    /// <summary>
    /// Never the same port twice in one process: whoever was given it may not listen yet. And none of those that systems give to outgoing
    /// connections, one of which could be made in between.
    /// </summary>
    public static int[] Take(int count)
    {
        lock (Gate)
            return [.. Enumerable.Range(0, count).Select(_ => TakeOne())];
    }

    private static int TakeOne()
    {
        while (true)
        {
            var port = Random.Shared.Next(15_000, 32_000);
            if (!Given.Add(port))
                continue;
            try
            {
                // It does not listen: a process that is being started holds a copy until exec, and a listener would block the port.
                using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
            {
                // Somebody else's: the next.
            }
        }
    }
}
