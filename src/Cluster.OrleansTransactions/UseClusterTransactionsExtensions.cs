using Cluster;
using Cluster.OrleansTransactions;
using Cluster.Transactions.Running;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace Orleans.Hosting;

/// <summary>Extension methods that run Orleans' transaction API on Cluster's engine.</summary>
public static class UseClusterTransactionsExtensions
{
    /// <summary>
    /// Takes the place of <c>UseTransactions()</c> in a silo that calls <c>AddCluster()</c>. States are then replicated by the silos, and
    /// imported from the storage that Orleans' engine used. Stop all silos of that engine before the first silo of this one starts.
    /// </summary>
    public static ISiloBuilder UseClusterTransactions(this ISiloBuilder builder, Action<OrleansTransactionsOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        if (configure is not null)
            services.Configure(configure);
        if (Has<IOrleansBridge>(services))
            return builder;

        builder.UseTransactions();
        ReplaceEngine(services);
        services.AddSection<OrleansTransactionsOptions>(builder.Configuration, OrleansTransactionsOptions.SectionName);
        services.RemoveAll<ITransactionalStateFactory>().AddSingleton<ITransactionalStateFactory, StateFactory>();
        services.RemoveAll<ITransactionCommitterFactory>().AddSingleton<ITransactionCommitterFactory, StateFactory>();
        services.AddHostedService<StateExport>();
        return builder.AddGrainExtension<IOldStorageExtension, OldStorageExtension>();
    }

    /// <summary>Takes the place of <c>UseTransactions()</c> in a client. It also calls <c>services.AddCluster()</c>.</summary>
    public static IClientBuilder UseClusterTransactions(this IClientBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (Has<IOrleansBridge>(builder.Services))
            return builder;

        builder.Services.AddCluster(builder.Configuration);
        builder.UseTransactions();
        ReplaceEngine(builder.Services);
        return builder;
    }

    private static bool Has<TService>(IServiceCollection services) => services.Any(service => service.ServiceType == typeof(TService));

    private static void ReplaceEngine(IServiceCollection services)
    {
        var orleansClient = services.Last(service => service.ServiceType == typeof(ITransactionClient)).ImplementationType!;
        services.RemoveAll<ITransactionAgent>().AddSingleton<ITransactionAgent, ClusterAgent>();
        services.RemoveAll<ITransactionClient>().AddSingleton<ITransactionClient>(provider =>
            new JoiningClient((ITransactionClient)ActivatorUtilities.CreateInstance(provider, orleansClient)));
        services.AddSingleton<IOrleansBridge, OrleansBridge>();
        services.AddSingleton<IConfigurationValidator>(provider => new SetupValidator(services, provider));
    }
}
