using System.Net;
using System.Net.Sockets;
using Cluster.PgWire;

namespace Cluster.Dashboard.Postgres;

/// <summary>Accepts the connections of PostgreSQL clients, if a port is configured.</summary>
internal sealed partial class PostgresListener(
    IConfiguration configuration, ClusterBackend backend, TimeProvider time, ILogger<PostgresListener> logger)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Listens until <paramref name="stopping"/> is canceled. This is not a hosted service, because the host would report its failure only
    /// after a silo has responded.
    /// </summary>
    /// <exception cref="ClusterException">The settings are invalid, or the port is taken.</exception>
    public void Start(CancellationToken stopping)
    {
        if (configuration.GetSection(PostgresOptions.Section).Get<PostgresOptions>() is not { Port: { } port } options)
            return;

        if (string.Join(' ', options.Problems()) is { Length: > 0 } problems)
            throw new ClusterException(problems);

        var certificate = options.CertificateFile is { } file ? new ServerCertificate(file, options.KeyFile ?? file, logger) : null;
        certificate?.Get();
        var listener = new TcpListener(IPAddress.Parse(options.Address), port);
        try
        {
            listener.Start();
        }
        catch (SocketException e)
        {
            throw new ClusterException(
                $"Cannot listen on {options.Address}, port {port}: {e.Message}. Change {PostgresOptions.Section}:Port or Address.", e);
        }

        LogListening(logger, options.Address, port);
        _ = AcceptAsync(listener, new PgServer(options, backend, certificate is null ? null : certificate.Get, time), stopping);
    }

    private async Task AcceptAsync(TcpListener listener, PgServer server, CancellationToken stopping)
    {
        using (listener)
        {
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    var socket = await listener.AcceptSocketAsync(stopping);
                    _ = Task.Run(() => ServeAsync(socket, server, stopping), CancellationToken.None);
                }
                catch (SocketException e)
                {
                    // The process may be out of file descriptors for a moment.
                    LogFailed(logger, e);
                    await Task.Delay(RetryAfter, time, stopping);
                }
            }
        }
    }

    private async Task ServeAsync(Socket socket, PgServer server, CancellationToken stopping)
    {
        try
        {
            // Keep-alive frees the connection slot of a client whose machine has vanished.
            socket.NoDelay = true;
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
            await server.ServeAsync(new NetworkStream(socket), ((IPEndPoint)socket.RemoteEndPoint!).Address, stopping);
        }
        catch (Exception e)
        {
            // This task is not awaited.
            LogFailed(logger, e);
        }
        finally
        {
            socket.Dispose();
        }
    }

    [LoggerMessage(LogLevel.Information, "PostgreSQL clients can connect to {Address}, port {Port}, database postgresql.")]
    private static partial void LogListening(ILogger logger, string address, int port);

    [LoggerMessage(Level = LogLevel.Error, Message = "The connection of a PostgreSQL client failed.")]
    private static partial void LogFailed(ILogger logger, Exception failure);
}
