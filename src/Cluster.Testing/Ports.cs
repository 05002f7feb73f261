using System.Net;
using System.Net.Sockets;

namespace Cluster.Testing;

/// <summary>Allocates free loopback ports round-robin, below the ephemeral range.</summary>
internal static class Ports
{
    private const int First = 12_000;
    private const int Count = 3_000;

    // A random start makes collisions between test processes unlikely: a port is unbound between this check and its silo's start.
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
                // The port is in use. Try the next one.
            }
        }

        throw new ClusterException($"No loopback port from {First} to {First + Count - 1} is free. Dispose of clusters after their tests.");
    }
}
