namespace Cluster.Client;

/// <summary>Counts the client's connections, to distinguish an unsent call from one whose outcome is unknown.</summary>
internal sealed class GatewayConnections : IClusterConnectionStatusObserver
{
    private int _open;
    private int _opened;

    /// <summary>
    /// Identifies the current period without connections; null while a connection is open. No message can have been sent while the value
    /// stays the same.
    /// </summary>
    public int? DisconnectedMark
    {
        get
        {
            var opened = Volatile.Read(ref _opened);
            return Volatile.Read(ref _open) == 0 ? opened : null;
        }
    }

    public bool StillDisconnectedSince(int? mark) => mark is not null && DisconnectedMark == mark;

    public void NotifyGatewayCountChanged(int currentNumberOfGateways, int previousNumberOfGateways, bool connectionRecovered)
    {
        if (currentNumberOfGateways > previousNumberOfGateways)
        {
            Interlocked.Increment(ref _opened);
            Interlocked.Increment(ref _open);
        }
        else
        {
            Interlocked.Decrement(ref _open);
        }
    }

    public void NotifyClusterConnectionLost()
    {
    }
}
