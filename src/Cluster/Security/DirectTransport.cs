using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Networking.Shared;

namespace Cluster.Security;

/// <summary>
/// A transport whose reader and writer use the socket directly. Orleans' transport adds a pipe and a thread switch. Under TLS, which has
/// its own buffers, that overhead exceeds the cost of encryption.
/// </summary>
internal sealed class DirectTransport(IOptions<SocketConnectionOptions> options) : IConnectionFactory, IConnectionListenerFactory
{
    private const int Backlog = 512;

    /// <summary>Replaces the transports that Orleans has registered.</summary>
    public static void Use(IServiceCollection services)
    {
        services.AddSingleton<DirectTransport>();
        Replace<IConnectionFactory>(services);
        Replace<IConnectionListenerFactory>(services);
    }

    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endpoint, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new SocketConnectionException($"Unable to connect to {endpoint}. Error: {e.SocketErrorCode}", e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        return Open(socket);
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // Lets a restarted silo reuse its port.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            if (endpoint is IPEndPoint { Address: var address } && address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;

            socket.Bind(endpoint);
            socket.Listen(Backlog);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            throw new AddressInUseException(e.Message, e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        return ValueTask.FromResult<IConnectionListener>(new Listener(this, socket));
    }

    private static void Replace<TFactory>(IServiceCollection services)
        where TFactory : class
    {
        for (var i = 0; i < services.Count; i++)
        {
            if (services[i] is { IsKeyedService: true, ServiceKey: { } key } service && service.ServiceType == typeof(TFactory))
            {
                services[i] = ServiceDescriptor.KeyedSingleton(
                    key, (provider, _) => (TFactory)(object)provider.GetRequiredService<DirectTransport>());
            }
        }
    }

    private Connection Open(Socket socket)
    {
        socket.NoDelay = true;
        if (options.Value.KeepAlive)
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, options.Value.KeepAliveTimeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, options.Value.KeepAliveIntervalSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, options.Value.KeepAliveRetryCount);
        }

        return new Connection(socket);
    }

    private sealed class Listener(DirectTransport transport, Socket socket) : IConnectionListener
    {
        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                try
                {
                    return transport.Open(await socket.AcceptAsync(cancellationToken).ConfigureAwait(false));
                }
                catch (Exception e) when (e is ObjectDisposedException
                    or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted })
                {
                    return null; // unbound
                }
                catch (SocketException)
                {
                    // The peer disconnected before the connection was accepted.
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            socket.Dispose();
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Connection : DefaultConnectionContext, IDuplexPipe, IMemoryPoolFeature
    {
        private readonly Socket _socket;

        // The base class cancels its own source on the thread pool, which ends the process if the connection is disposed first.
        [SuppressMessage("Usage", "CA2213:Disposable fields should be disposed", Justification = "Abort may follow disposal.")]
        private readonly CancellationTokenSource _closed = new();

        public Connection(Socket socket) : base(Guid.NewGuid().ToString("N"))
        {
            _socket = socket;
            ConnectionClosed = _closed.Token;
            LocalEndPoint = socket.LocalEndPoint;
            RemoteEndPoint = socket.RemoteEndPoint;
            var stream = new NetworkStream(socket, ownsSocket: true);
            Input = PipeReader.Create(stream, new StreamPipeReaderOptions(MemoryPool, Records.Size));
            Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(MemoryPool, Records.Size));
            Transport = this;
            Features.Set<IMemoryPoolFeature>(this);
        }

        public PipeReader Input { get; }

        public PipeWriter Output { get; }

        public MemoryPool<byte> MemoryPool { get; } = new Records();

        public override void Abort(ConnectionAbortedException abortReason) => Close();

        public override async ValueTask DisposeAsync()
        {
            Close();
            await base.DisposeAsync().ConfigureAwait(false);
        }

        private void Close()
        {
            try
            {
                _socket.Shutdown(SocketShutdown.Both);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The connection is already closed.
            }

            _socket.Dispose();
            _ = _closed.CancelAsync();
        }
    }

    /// <summary>Buffers of the size of a TLS record: a message that fills several is encrypted and sent piece by piece.</summary>
    private sealed class Records : MemoryPool<byte>
    {
        public const int Size = 16 << 10;

        public override int MaxBufferSize => Shared.MaxBufferSize;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, Size));

        protected override void Dispose(bool disposing)
        {
        }
    }
}
