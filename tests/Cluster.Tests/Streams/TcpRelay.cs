using System.Net;
using System.Net.Sockets;

namespace Cluster.Tests.Streams;

/// <summary>Forwards a loopback port to a server, so that a test can take the server off the network.</summary>
internal sealed class TcpRelay : IAsyncDisposable
{
    private readonly IPEndPoint _server;
    private CancellationTokenSource _stop = new();
    private Task _running;

    public TcpRelay(IPEndPoint server)
    {
        _server = server;
        _running = RunAsync(_stop.Token);
    }

    public IPEndPoint EndPoint { get; } = new(IPAddress.Loopback, FreePorts.Take(1)[0]);

    /// <summary>Closes all connections and refuses new ones.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    /// <summary>Closes all connections and accepts new ones.</summary>
    public async Task RestartAsync()
    {
        await DisposeAsync();
        _stop = new CancellationTokenSource();
        _running = RunAsync(_stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        using var listener = new TcpListener(EndPoint);

        // A process that another test is starting may still hold a copy of the previous listener.
        listener.Server.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        listener.Start();
        var connections = new List<Task>();
        try
        {
            while (true)
                connections.Add(ForwardAsync(await listener.AcceptTcpClientAsync(stop), stop));
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ForwardAsync(TcpClient accepted, CancellationToken stop)
    {
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(_server, CancellationToken.None);
        var (near, far) = (client.GetStream(), server.GetStream());
        await Task.WhenAny(CopyAsync(near, far), CopyAsync(far, near));

        // A reset or a stop ends the connection like a close.
        async Task CopyAsync(Stream from, Stream to) =>
            await from.CopyToAsync(to, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
