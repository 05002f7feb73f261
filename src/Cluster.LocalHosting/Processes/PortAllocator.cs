using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Cluster.LocalHosting.Processes;

/// <summary>
/// Allocates distinct free ports on loopback. They are below the ephemeral range, so that an outgoing connection cannot take one between
/// its allocation and its use.
/// </summary>
internal sealed class PortAllocator
{
    private const int First = 20_000;
    private const int Last = 31_999;

    private readonly Lock _lock = new();
    private readonly HashSet<int> _taken = [];

    /// <summary>Takes the same port for a data folder's dashboard in each run, if it is free, so that open pages find it again.</summary>
    public int TakeFor(string folder)
    {
        var port = First + (BitConverter.ToUInt16(SHA256.HashData(Encoding.UTF8.GetBytes(folder))) % (Last - First + 1));
        lock (_lock)
            return IsFree(port) && _taken.Add(port) ? port : Take();
    }

    public int Take()
    {
        lock (_lock)
        {
            for (var tries = 0; tries < 1_000; tries++)
            {
                var port = Random.Shared.Next(First, Last + 1);
                if (IsFree(port) && _taken.Add(port))
                    return port;
            }
        }

        throw new CannotStartException(
            $"No free port was found between {First} and {Last} on 127.0.0.1. Stop some of the programs that use these ports.");
    }

    /// <exception cref="CannotStartException">The port is in use by another program.</exception>
    public static void ThrowIfTaken(int port, string option = "port")
    {
        if (!IsFree(port))
        {
            throw new CannotStartException(
                $"Port {port} is in use by another program. Stop that program, or choose another port with --{option}.");
        }
    }

    public static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
