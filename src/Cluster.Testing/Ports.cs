using System.Net;
using System.Net.Sockets;

namespace Cluster.Testing;

/// <summary>Hands out free loopback ports in turn, from below the range that systems use for outgoing connections.</summary>
internal static class Ports
{
    private const int First = 12_000;
    private const int Count = 3_000;

    // A random start keeps test processes apart: a port is free for a moment between this check and its silo's start.
    private static int _last = Random.Shared.Next(Count);

    public static int Take()
    {
        for (var tried = 0; tried < Count; tried++)
        {
            var port = First + (Interlocked.Increment(ref _last) % Count);
            try
            {
                using var listener = new TcpListener(IPAddress.Loopback, port);
                listener.Start();
                return port;
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
            {
                // Another program's: try the next.
            }
        }

        throw new ClusterException($"No loopback port from {First} to {First + Count - 1} is free. Dispose of clusters after their tests.");
    }
}
