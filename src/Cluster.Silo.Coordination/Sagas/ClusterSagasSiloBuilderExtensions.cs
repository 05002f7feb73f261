using System.Reflection;
using Cluster;
using Cluster.Sagas;
using Cluster.Silo;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Sagas.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;

namespace Orleans.Hosting;

/// <summary>Extension methods that add sagas to a silo.</summary>
public static class ClusterSagasSiloBuilderExtensions
{
    /// <summary>
    /// Adds the saga runtime, configured from the <c>Cluster:Sagas</c> section. Sagas are stored in registers; see
    /// <c>AddClusterRegisters</c>. <c>AddCluster</c> already calls this method; call it yourself to set options in code.
    /// </summary>
    /// <exception cref="ClusterException">An assembly listed in <see cref="ClusterSagasOptions.Assemblies"/> cannot be loaded.</exception>
    public static ISiloBuilder AddClusterSagas(this ISiloBuilder builder, Action<ClusterSagasOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.BeginFeature<ClusterSagasOptions, SagaServices>(ClusterSagasOptions.SectionName, configure))
            return builder;

        var services = builder.Services;
        services.AddMetrics();
        services.AddSingleton<SagaTelemetry>();
        services.AddSingleton<SagaCatalog>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<OutboxHandlers>(provider, services, LastingName(provider)));
        services.AddSingleton<Subscriptions>().AddHostedService(provider => provider.GetRequiredService<Subscriptions>());
        builder.AddGrainService<SagaHost>();
        services.AddSingleton<SiloCalls<ISagaHost>>();
        services.AddSingleton<SagaSilos>();
        services.AddSingleton<SagaLister>();
        services.AddLifecycleParticipant<UnlistedSagas>();
        services.AddSingleton<SagaServices>();
        services.AddPlacementDirector<SagaPlacement, SagaDirector>();
        services.AddSingleton<ISagaProgress, SagaProgress>();
        services.AddHostedService<SagaWatch>();
        builder.AddOutboxHandler<CommittedStart, CommittedStartHandler>();
        foreach (var path in builder.Configuration.GetSection($"{ClusterSagasOptions.SectionName}:{nameof(ClusterSagasOptions.Assemblies)}")
            .Get<string[]>()
            ?? [])
        {
            builder.AddSagasOf(path);
        }
        return builder;
    }

    /// <summary>Registers a saga so that this silo can start and run it. A saga runs on one of the silos that have it.</summary>
    /// <typeparam name="TSaga">
    /// A class derived from <see cref="Saga{TState}"/> or <see cref="TryConfirmCancel{TState}"/>. Its constructor may take the silo's
    /// services, also scoped ones: each attempt of a step has its own scope.
    /// </typeparam>
    public static ISiloBuilder AddSaga<TSaga>(this ISiloBuilder builder)
        where TSaga : Saga
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(new SagaRegistration(typeof(TSaga)));
        return builder;
    }

    /// <summary>
    /// Registers a handler for the messages of sagas and transactions that are of this type, or derive from it. A message reaches each
    /// handler that accepts it, on one of the silos that have that handler. See
    /// <see cref="SagaStep{TState}.Send"/> and <see cref="Cluster.Transactions.ClusterTransaction.Send"/>.
    /// </summary>
    public static ISiloBuilder AddOutboxHandler<TMessage, THandler>(this ISiloBuilder builder)
        where TMessage : class
        where THandler : class, IOutboxHandler<TMessage>
    {
        ArgumentNullException.ThrowIfNull(builder);
        OutboxRoute.Add<TMessage, THandler>(builder.Services);
        return builder;
    }

    /// <summary>A name that Orleans has generated never returns, so such a silo could not remove its handlers by a restart.</summary>
    private static string LastingName(IServiceProvider services)
    {
        var name = services.GetRequiredService<ILocalSiloDetails>().Name;
        return RegisterMaster.GeneratedSiloName().IsMatch(name) ? services.GetRequiredService<IHostEnvironment>().ApplicationName : name;
    }

    private static void AddSagasOf(this ISiloBuilder builder, string path)
    {
        Assembly assembly;
        try
        {
            assembly = Assembly.LoadFrom(Path.GetFullPath(path));
        }
        catch (Exception e) when (e is IOException or BadImageFormatException or ArgumentException)
        {
            throw new ClusterException(
                $"{ClusterSagasOptions.SectionName}:{nameof(ClusterSagasOptions.Assemblies)} names {path}, which cannot be loaded: "
                    + $"{e.Message}",
                e);
        }

        builder.Services.AddSerializer(serializer => serializer.AddAssembly(assembly));
        foreach (var type in assembly.GetExportedTypes().Where(type => type is { IsAbstract: false, IsGenericTypeDefinition: false }))
        {
            if (type.IsSubclassOf(typeof(Saga)))
                builder.Services.AddSingleton(new SagaRegistration(type));
            foreach (var handled in type.GetInterfaces()
                .Where(of => of.IsGenericType && of.GetGenericTypeDefinition() == typeof(IOutboxHandler<>)))
            {
                typeof(ClusterSagasSiloBuilderExtensions).GetMethod(nameof(AddOutboxHandler))!
                    .MakeGenericMethod(handled.GetGenericArguments()[0], type).Invoke(null, [builder]);
            }
        }
    }
}
