using System.Net.Sockets;

namespace Cluster.Messaging;

/// <summary>
/// A TCP connection that is read with blocking calls. The socket must never have been used asynchronously, because .NET would then route
/// all later waits through another thread.
/// </summary>
internal sealed class SocketLinkConnection : ILinkConnection
{
    /// <summary>A writable socket has a third of its buffer free, so sending one piece never blocks.</summary>
    private const int BufferBytes = 1 << 20;

    private const int PieceBytes = 32 << 10;

    private readonly Socket _socket;

    public SocketLinkConnection(Socket socket)
    {
        _socket = socket;
        socket.NoDelay = true;
        socket.SendBufferSize = BufferBytes;
    }

    public int Receive(Span<byte> buffer)
    {
        try
        {
            return _socket.Receive(buffer);
        }
        catch (Exception end) when (end is SocketException or ObjectDisposedException)
        {
            throw new IOException("The connection was lost.", end);
        }
    }

    public int Send(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return _socket.Poll(0, SelectMode.SelectWrite) ? _socket.Send(bytes[..Math.Min(bytes.Length, PieceBytes)]) : 0;
        }
        catch (Exception end) when (end is SocketException or ObjectDisposedException)
        {
            throw new IOException("The connection was lost.", end);
        }
    }

    public void WhenWritable(Action send) => new Thread(() =>
    {
        try
        {
            _socket.Poll(TimeSpan.FromSeconds(1), SelectMode.SelectWrite);
        }
        catch (Exception end) when (end is SocketException or ObjectDisposedException)
        {
            // Send reports it.
        }

        send();
    })
    { IsBackground = true, Name = "full link" }.UnsafeStart();

    public void Close() => _socket.Dispose();
}
