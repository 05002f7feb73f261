using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>The service scope of one call to a saga or an outbox handler.</summary>
internal sealed class UserScope(IServiceProvider root) : IAsyncDisposable
{
    private readonly AsyncServiceScope _scope = root.CreateAsyncScope();
    private object? _instance;

    public IServiceProvider Services => _scope.ServiceProvider;

    /// <summary>Whether a class takes only singletons, so that one instance can serve all calls.</summary>
    public static bool CanShare(Type type, IServiceProvider root)
    {
        var parameters = type.GetConstructors().SelectMany(constructor => constructor.GetParameters());
        return Run(root, one => Run(root, other => parameters.All(parameter => one.Find(parameter) == other.Find(parameter))));
    }

    /// <summary>Calls a function in a new scope. It does not wait for asynchronous disposal, which could block a grain.</summary>
    public static T Run<T>(IServiceProvider root, Func<UserScope, T> function)
    {
        var scope = new UserScope(root);
        try
        {
            return function(scope);
        }
        finally
        {
            scope.DisposeAsync().AsTask().Ignore();
        }
    }

    /// <summary>Creates the scope's one instance of the user's class, which is disposed with the scope.</summary>
    public object Create(Type type) => _instance = ActivatorUtilities.CreateInstance(Services, type);

    public async ValueTask DisposeAsync()
    {
        await using (_scope)
        {
            if (_instance is IAsyncDisposable disposable)
                await disposable.DisposeAsync();
            else
                (_instance as IDisposable)?.Dispose();
        }
    }

    private object? Find(ParameterInfo parameter) => parameter.GetCustomAttribute<FromKeyedServicesAttribute>() is { Key: { } key }
        ? ((IKeyedServiceProvider)Services).GetKeyedService(parameter.ParameterType, key)
        : Services.GetService(parameter.ParameterType);
}
