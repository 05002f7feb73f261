using Cluster.Sagas;
using Cluster.Silo.Sagas.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Tests.Sagas;

/// <summary>Which instance of an outbox handler gets a message, in a container that validates scopes as in development.</summary>
public sealed class ServiceLifetimeTests
{
    [Theory]
    [InlineData(ServiceLifetime.Singleton, 1, 0)]
    [InlineData(ServiceLifetime.Scoped, 2, 2)]
    [InlineData(ServiceLifetime.Transient, 2, 2)]
    public async Task Handler_IsSharedOnlyIfItsServicesAre(ServiceLifetime lifetime, int instances, int disposed)
    {
        var seen = new List<Handler>();
        var services = new ServiceCollection().AddSingleton(seen);
        services.Add(new ServiceDescriptor(typeof(Session), typeof(Session), lifetime));
        OutboxRoute.Add<Letter, Handler>(services);
        await using var root = services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true });

        for (var message = 0; message < 2; message++)
        {
            await using var scope = new UserScope(root);
            await root.GetRequiredService<OutboxRoute>().HandleAsync(scope, new Letter(), "key", TestContext.Current.CancellationToken);
        }

        Assert.Equal((instances, disposed), (seen.Distinct().Count(), seen.Count(handler => handler.IsDisposed)));
    }

    [Fact]
    public void Handler_RegisteredAsASingletonWithAScopedService_IsRefused()
    {
        var services = new ServiceCollection().AddScoped<Session>();
        OutboxRoute.Add<Letter, Handler>(services);
        using var root = services.AddSingleton<Handler>().BuildServiceProvider();

        var refusal = Assert.Throws<ClusterException>(root.GetRequiredService<OutboxRoute>);

        Assert.Contains("would share its scoped service Session", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Handler_OfAllTypes_IsFoundOnce_ButNotForClustersOwnMessages()
    {
        var services = new ServiceCollection().AddLogging().AddSerializer().AddSingleton(TimeProvider.System)
            .AddScoped(typeof(IOutboxHandler<>), typeof(Audit<>));
        using var root = services.BuildServiceProvider(validateScopes: true);
        var handlers = ActivatorUtilities.CreateInstance<OutboxHandlers>(root, services, "silo-1");

        Assert.Equal([typeof(Audit<FragileParcel>).ToString()], handlers.OfferFor(typeof(FragileParcel)).Handlers);
        Assert.Empty(handlers.OfferFor(typeof(CommittedStart)).Handlers);
        Assert.Contains(Assert.Single(handlers.ListRegistrations()).Message, handlers.OfferFor(typeof(FragileParcel)).Types);
    }

    private sealed class Audit<TMessage> : IOutboxHandler<TMessage>
        where TMessage : class
    {
        public Task HandleAsync(TMessage message, string key, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Session : IAsyncDisposable
    {
        public bool IsDisposed { get; private set; }

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Handler(Session session, List<Handler> seen) : IOutboxHandler<Letter>, IDisposable
    {
        private bool _isDisposed;

        public bool IsDisposed => _isDisposed && session.IsDisposed;

        public Task HandleAsync(Letter message, string key, CancellationToken cancellationToken)
        {
            seen.Add(this);
            return Task.CompletedTask;
        }

        public void Dispose() => _isDisposed = true;
    }
}
