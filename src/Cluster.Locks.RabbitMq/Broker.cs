using RabbitMQ.Client;

namespace Cluster.Locks.RabbitMq;

/// <summary>
/// The connections of a process to the broker. Locks are held on connections that never publish: a broker that is short of memory or disk
/// stops reading from connections that do, and the locks held there would be lost.
/// </summary>
internal sealed class Broker : IAsyncDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);

    private readonly ConnectionFactory _factory;

    public Broker(Uri address, TimeSpan heartbeat)
    {
        _factory = new ConnectionFactory
        {
            Uri = address,
            RequestedHeartbeat = heartbeat,
            ClientProvidedName = $"{Environment.MachineName}/{Environment.ProcessId}",

            // Locks are lost with their connection. One that recovers by itself would hide that.
            AutomaticRecoveryEnabled = false,
            TopologyRecoveryEnabled = false,

            // After a request times out, the client library mistakes its late response for that of the next request. So no request may time
            // out before missed heartbeats close the connection.
            ContinuationTimeout = TimeSpan.FromMinutes(1) + (heartbeat * 6),
        };
        Publisher = new Publisher(ConnectAsync);
        Holding = new Connections(ConnectAsync);
    }

    public Publisher Publisher { get; }

    /// <summary>The connections on which locks are held and waited for.</summary>
    public Connections Holding { get; }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(Holding.DisposeAsync().AsTask(), Publisher.DisposeAsync().AsTask()).ConfigureAwait(false);

    private async Task<IConnection> ConnectAsync()
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout);
        try
        {
            return await _factory.CreateConnectionAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            throw new TimeoutException($"The broker did not complete a connection within {ConnectTimeout}.", e);
        }
    }
}
