using System.Buffers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Cluster.Messaging;

/// <summary>
/// TLS over a <see cref="SocketLinkConnection"/>. After the handshake <see cref="SslStream"/> writes into a buffer, so that sending never
/// blocks.
/// </summary>
internal sealed class TlsLinkConnection : ILinkConnection, IDisposable
{
    private const int PieceBytes = 32 << 10;

    private readonly SocketLinkConnection _plain;
    private readonly BufferingStream _records;
    private int _encrypted;

    public TlsLinkConnection(Socket socket)
    {
        _plain = new SocketLinkConnection(socket);
        Stream = new SslStream(_records = new BufferingStream(socket));
    }

    /// <summary>For the handshake, before the first <see cref="Send"/>.</summary>
    public SslStream Stream { get; }

    public int Receive(Span<byte> buffer)
    {
        try
        {
            return Stream.Read(buffer);
        }
        catch (Exception end) when (end is InvalidOperationException or AuthenticationException)
        {
            throw new IOException("The connection was lost.", end);
        }
    }

    /// <summary>Reports bytes as accepted only after all their TLS records are sent. Until then, the link passes the same bytes.</summary>
    public int Send(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _records.IsBuffering = true;
            if (_encrypted == 0)
                Stream.Write(bytes[..(_encrypted = Math.Min(bytes.Length, PieceBytes))]);
        }
        catch (Exception end) when (end is InvalidOperationException or AuthenticationException)
        {
            throw new IOException("The connection was lost.", end);
        }

        return _records.TrySendAll(_plain) ? Interlocked.Exchange(ref _encrypted, 0) : 0;
    }

    public void WhenWritable(Action send) => _plain.WhenWritable(send);

    public void Close() => _plain.Close();

    public void Dispose()
    {
        Stream.Dispose();
        _records.Dispose();
    }

    private sealed class BufferingStream(Socket socket) : NetworkStream(socket)
    {
        private readonly Lock _gate = new();
        private readonly ArrayBufferWriter<byte> _buffer = new();
        private int _sent;

        public bool IsBuffering { get; set; }

        // In a derived class, NetworkStream sends writes of spans here, too.
        public override void Write(byte[] buffer, int offset, int count)
        {
            lock (_gate)
            {
                if (IsBuffering)
                    _buffer.Write(buffer.AsSpan(offset, count));
                else
                    base.Write(buffer, offset, count);
            }
        }

        public bool TrySendAll(SocketLinkConnection connection)
        {
            lock (_gate)
            {
                while (_sent < _buffer.WrittenCount)
                {
                    if (connection.Send(_buffer.WrittenSpan[_sent..]) is not (var count and > 0))
                        return false;
                    _sent += count;
                }

                _buffer.ResetWrittenCount();
                _sent = 0;
                return true;
            }
        }
    }
}
