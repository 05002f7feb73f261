using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Silo.Membership;

/// <summary>
/// Tracks Orleans' silo connections, so that those across a network partition can be aborted. An open connection delays Orleans' vote
/// against its silo by seconds. After the partition heals, it stalls until TCP retransmits, for about as long as the partition lasted.
/// </summary>
internal sealed class SiloConnections
{
    private readonly ConcurrentDictionary<ConnectionContext, IPEndPoint> _open = new();

    public void Track(IConnectionBuilder builder) => builder.Use(Before);

    /// <param name="silo">The silo's port.</param>
    /// <param name="isWholeMachine">Also aborts inbound connections from its address, whose ports do not identify the silo.</param>
    public void Abort(IPEndPoint silo, bool isWholeMachine)
    {
        foreach (var (connection, other) in _open)
        {
            if (other.Address.MapToIPv6().Equals(silo.Address.MapToIPv6()) && (isWholeMachine || other.Port == silo.Port))
                connection.Abort(new ConnectionAbortedException($"{silo} cannot be reached."));
        }
    }

    private ConnectionDelegate Before(ConnectionDelegate next) => async connection =>
    {
        if (connection.RemoteEndPoint is IPEndPoint other)
            _open[connection] = other;
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            _open.TryRemove(connection, out _);
        }
    };
}
