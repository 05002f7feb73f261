using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Cluster.Messaging;
using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Sagas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Serialization;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Finds and runs this silo's handlers for the messages of sagas and transactions.</summary>
internal sealed class OutboxHandlers(
    IServiceCollection registered, IEnumerable<OutboxRoute> routes, IServiceProvider services, Serializer serializer,
    IOptions<ClusterSagasOptions> options, TimeProvider time, ILogger<OutboxHandlers> logger, string silo)
{
    private readonly ILookup<Type, OutboxRoute> _added =
        routes.DistinctBy(route => (route.Message, route.Handler)).ToLookup(route => route.Message);

    private readonly ConcurrentDictionary<Type, OrderedDictionary<string, OutboxRoute>> _found = new();

    /// <summary>The name under which this silo subscribes.</summary>
    public string Silo => silo;

    /// <summary>Lists the user's handlers with the types that they are registered for, without creating them.</summary>
    public IEnumerable<(string Message, string Handler)> ListRegistrations()
    {
        foreach (var route in _added.SelectMany(same => same).Where(route => route.Message != typeof(CommittedStart)))
            yield return (route.Message.ToString(), route.Handler.ToString());

        foreach (var service in registered.Where(service => service is { IsKeyedService: false, ServiceType.IsGenericType: true }))
        {
            if (service.ServiceType.GetGenericTypeDefinition() != typeof(IOutboxHandler<>))
                continue;
            var message = service.ServiceType.GenericTypeArguments is [var only] ? only : typeof(object);
            var handler = service.ImplementationType ?? service.ImplementationInstance?.GetType();
            yield return (message.ToString(), handler?.ToString() ?? $"from {service.ImplementationFactory?.Method.DeclaringType}");
        }
    }

    /// <summary>Finds a message's type, or the reason why this silo cannot read the message.</summary>
    public bool TryRead(byte[] content, [NotNullWhen(true)] out Type? type, [NotNullWhen(false)] out string? problem)
    {
        try
        {
            (type, problem) = (TypedValue.Read<object>(serializer, content).GetType(), null);
            return true;
        }
        catch (RegisterTypeException unreadable)
        {
            (type, problem) = (null, unreadable.Message);
            return false;
        }
    }

    /// <summary>Names the handlers that accept a type of message. A handler has the same name on every silo.</summary>
    public HandlerOffer OfferFor(Type message) =>
        new(Silo, [.. _found.GetOrAdd(message, Find).Keys], [.. HandledAs(message).Select(type => type.ToString())]);

    public Task RunAsync(string handler, byte[] content, string key, CancellationToken cancellationToken) => LimitAsync(
        async token =>
        {
            var message = TypedValue.Read<object>(serializer, content);
            await using var scope = new UserScope(services);
            await _found.GetOrAdd(message.GetType(), Find)[handler].HandleAsync(scope, message, key, token);
        },
        cancellationToken);

    /// <summary>Applies the time limit. Code that ignores the cancellation keeps running, and its result is lost.</summary>
    public async Task LimitAsync(Func<CancellationToken, Task> handle, CancellationToken cancellationToken)
    {
        var limit = options.Value.HandlerTimeout;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var timer = Cancellations.After(limit, over, time, logger);
        var token = over.Token;
        var running = Task.Run(() => handle(token), token);
        try
        {
            await running.WaitAsync(token);
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            running.Ignore();
            cancellationToken.ThrowIfCancellationRequested();
            throw new TimeoutException(string.Create(
                CultureInfo.InvariantCulture,
                $"It did not end within {limit.TotalSeconds:0.###} s ({ClusterSagasOptions.SectionName}:HandlerTimeout)."));
        }
    }

    /// <summary>The type, its base classes and its interfaces, the most specific first.</summary>
    private static List<Type> HandledAs(Type message)
    {
        // A handler of all objects must not receive Cluster's own messages.
        if (message == typeof(CommittedStart))
            return [message];

        List<Type> classes = [];
        for (var type = message; type.BaseType is { } parent; type = parent)
            classes.Add(type);
        var interfaces = message.GetInterfaces().OrderByDescending(type => type.GetInterfaces().Length);
        return [.. classes.Where(type => !type.IsValueType), .. interfaces, typeof(object)];
    }

    /// <summary>A class that is registered in several ways gets the message once, through the most specific type.</summary>
    private OrderedDictionary<string, OutboxRoute> Find(Type message)
    {
        var found = new OrderedDictionary<string, OutboxRoute>(StringComparer.Ordinal);
        foreach (var group in HandledAs(message).SelectMany(type => new[] { _added[type], InContainer(type, message) }))
        {
            foreach (var same in group.GroupBy(route => route.Handler.ToString()).Where(same => !found.ContainsKey(same.Key)))
            {
                foreach (var (index, route) in same.Index())
                    found.Add(index == 0 ? same.Key : $"{same.Key} #{index + 1}", route);
            }
        }

        return found;
    }

    /// <summary>An open generic registration fits every base type too, so it counts only for the message's own type.</summary>
    private IEnumerable<OutboxRoute> InContainer(Type handled, Type message)
    {
        var open = registered.Where(service => service.ServiceType == typeof(IOutboxHandler<>) && !service.IsKeyedService)
            .Select(service => service.ImplementationType).ToList();
        return message == typeof(CommittedStart) ? [] : OutboxRoute.InContainer(handled, services).Where(IsWanted);

        bool IsWanted(OutboxRoute route) =>
            handled == message || !route.Handler.IsGenericType || !open.Contains(route.Handler.GetGenericTypeDefinition());
    }
}
