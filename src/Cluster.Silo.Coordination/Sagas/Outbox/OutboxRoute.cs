using System.Reflection;
using Cluster.Sagas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Routes the messages of one type to one handler.</summary>
internal sealed record OutboxRoute(Type Message, Type Handler, Func<UserScope, object, string, CancellationToken, Task> HandleAsync)
{
    public static void Add<TMessage, THandler>(IServiceCollection services)
        where TMessage : class
        where THandler : class, IOutboxHandler<TMessage>
    {
        services.TryAdd(Default<THandler>.Registration);
        services.AddSingleton(root =>
        {
            // The application's own registration of the handler wins, also if it comes later.
            var registration = Find(services, typeof(THandler))!;
            CheckLifetime(registration, services);
            var isFromContainer = new Lazy<bool>(
                () => registration != Default<THandler>.Registration || UserScope.CanShare(typeof(THandler), root),
                LazyThreadSafetyMode.PublicationOnly);
            return new OutboxRoute(typeof(TMessage), typeof(THandler), (scope, message, key, cancellationToken) =>
                (isFromContainer.Value ? scope.Services.GetRequiredService<THandler>() : (THandler)scope.Create(typeof(THandler)))
                    .HandleAsync((TMessage)message, key, cancellationToken));
        });
    }

    /// <summary>Returns the routes to the services of <see cref="IOutboxHandler{TMessage}"/>. Creates each of them once.</summary>
    public static List<OutboxRoute> InContainer(Type message, IServiceProvider root)
    {
        var service = typeof(IOutboxHandler<>).MakeGenericType(message);
        var handle = service.GetMethod(nameof(IOutboxHandler<>.HandleAsync))!;
        return UserScope.Run(root, trial => trial.Services.GetServices(service).Select(RouteTo).ToList());

        OutboxRoute RouteTo(object? handler, int index) => new(message, handler!.GetType(), (scope, content, key, token) =>
        {
            var instance = scope.Services.GetServices(service).ElementAt(index);
            return (Task)handle.Invoke(instance, BindingFlags.DoNotWrapExceptions, null, [content, key, token], null)!;
        });
    }

    private static ServiceDescriptor? Find(IServiceCollection services, Type type) =>
        services.LastOrDefault(service => service.ServiceType == type && !service.IsKeyedService);

    private static void CheckLifetime(ServiceDescriptor handler, IServiceCollection services)
    {
        if (handler is not { Lifetime: ServiceLifetime.Singleton, ImplementationType: { } type })
            return;

        var needed = type.GetConstructors().SelectMany(constructor => constructor.GetParameters());
        if (needed.FirstOrDefault(parameter => Find(services, parameter.ParameterType)?.Lifetime == ServiceLifetime.Scoped) is { } scoped)
        {
            throw new ClusterException(
                $"The outbox handler {type.FullName} is registered as a singleton, so all messages would share its scoped service "
                + $"{scoped.ParameterType.Name}. Remove that registration: AddOutboxHandler creates the handler for each message.");
        }
    }

    private static class Default<THandler>
        where THandler : class
    {
        /// <summary>A factory, because the container would refuse a singleton with a scoped service even if it is never used.</summary>
        public static readonly ServiceDescriptor Registration =
            ServiceDescriptor.Singleton(root => ActivatorUtilities.CreateInstance<THandler>(root));
    }
}
