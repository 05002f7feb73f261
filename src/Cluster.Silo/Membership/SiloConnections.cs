using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Silo.Membership;

/// <summary>
/// Orleans' connections to other silos, so that those over a cut network can be ended. While one stays open Orleans casts no vote against
/// its silo for seconds, and after the cut it stays silent until TCP retransmits, which takes about as long as the cut did.
/// </summary>
internal sealed class SiloConnections
{
    private readonly ConcurrentDictionary<ConnectionContext, IPEndPoint> _open = new();

    public void Track(IConnectionBuilder builder) => builder.Use(Before);

    /// <param name="silo">The silo's port.</param>
    /// <param name="isWholeMachine">Also ends the connections that came from its address, whose ports do not tell the silo.</param>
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
