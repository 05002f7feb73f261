using System.Collections.Concurrent;

namespace Cluster.Messaging.Hosting;

/// <summary>
/// A client's routes to silos that none of its gateways is on. Orleans chooses the gateways, so the client reaches such a silo only over a
/// link. Safe for use by many threads at once.
/// </summary>
/// <param name="create">Creates the route to a silo, given its name.</param>
internal sealed class DirectRoutes<TRoute>(Func<string, (TRoute Route, LinkRoute Link)> create)
    where TRoute : class
{
    /// <summary>Silos may get new names at each start. At this count, all routes are dropped and found again.</summary>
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
