using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Cluster.Locks.RabbitMq;

/// <summary>A pool of connections that grows on demand, because the broker limits the channels per connection.</summary>
internal sealed class Connections(Func<Task<IConnection>> connect) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<Reconnecting<IConnection>> _connections = [];

    /// <summary>Opens a channel on the first connection that has room for one more, or on a new one.</summary>
    public async Task<(IConnection Connection, IChannel Channel)> OpenChannelAsync(CreateChannelOptions? options = null)
    {
        for (var i = 0; ; i++)
        {
            var connection = await At(i).GetAsync().ConfigureAwait(false);
            try
            {
                return (connection, await connection.CreateChannelAsync(options).ConfigureAwait(false));
            }
            catch (ChannelAllocationException)
            {
                // This connection has reached its channel limit. Try the next one.
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        List<Reconnecting<IConnection>> connections;
        lock (_gate)
            connections = [.. _connections];
        await Task.WhenAll(connections.Select(connection => connection.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    private Reconnecting<IConnection> At(int index)
    {
        lock (_gate)
        {
            if (index == _connections.Count)
                _connections.Add(new Reconnecting<IConnection>(connect, connection => connection.IsOpen));
            return _connections[index];
        }
    }
}
