using System.Collections.Concurrent;

namespace Cluster.Messaging.Hosting;

/// <summary>
/// A client's routes to silos that host none of its gateways. Orleans chooses the gateways, so the client can reach such a silo directly
/// only over a link. Thread-safe.
/// </summary>
/// <param name="create">Creates the route to a silo, given its name.</param>
internal sealed class DirectRoutes<TRoute>(Func<string, (TRoute Route, LinkRoute Link)> create)
    where TRoute : class
{
    /// <summary>The cache is cleared at this size, because silos may get new names at each start.</summary>
    private const int MaxRoutes = 1024;

    private readonly ConcurrentDictionary<string, (TRoute Route, LinkRoute Link)> _routes = new(StringComparer.Ordinal);

    /// <summary>The route to a silo; null while it has no link, and a gateway has to forward.</summary>
    public TRoute? Find(string silo)
    {
        if (!_routes.TryGetValue(silo, out var found))
        {
            if (_routes.Count >= MaxRoutes)
                _routes.Clear();
            found = _routes.GetOrAdd(silo, create);
        }

        return found.Link.TryLink() ? found.Route : null;
    }
}
