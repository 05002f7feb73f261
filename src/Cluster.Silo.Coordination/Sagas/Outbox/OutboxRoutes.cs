using Cluster.Registers.Typing;
using Orleans.Serialization;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Dispatches the outbox messages of sagas and transactions to their handlers.</summary>
internal sealed class OutboxRoutes
{
    private readonly Dictionary<Type, OutboxRoute> _routes;
    private readonly IServiceProvider _services;
    private readonly Serializer _serializer;

    /// <exception cref="ClusterException">A message type has two handlers.</exception>
    public OutboxRoutes(IEnumerable<OutboxRoute> routes, IServiceProvider services, Serializer serializer)
    {
        (_services, _serializer) = (services, serializer);
        _routes = [];
        foreach (var route in routes.DistinctBy(route => (route.Message, route.Handler)))
        {
            if (!_routes.TryAdd(route.Message, route))
            {
                throw new ClusterException(
                    $"Messages of type {route.Message.FullName} have two handlers, {_routes[route.Message].Handler.FullName} and "
                    + $"{route.Handler.FullName}; they can have one.");
            }
        }
    }

    /// <exception cref="ClusterException">The message's type has no handler.</exception>
    public async Task DeliverAsync(byte[] content, string key, CancellationToken cancellationToken)
    {
        var message = TypedValue.Read<object>(_serializer, content);
        var route = _routes.GetValueOrDefault(message.GetType()) ?? throw new ClusterException(
            $"No handler accepts messages of type {message.GetType().FullName} at this silo: "
            + $"register a handler with siloBuilder.AddOutboxHandler<{message.GetType().Name}, ...>().");
        await using var scope = new UserScope(_services);
        await route.HandleAsync(scope, message, key, cancellationToken);
    }
}
