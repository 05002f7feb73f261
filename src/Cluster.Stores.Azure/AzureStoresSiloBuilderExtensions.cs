using Cluster.Silo.Compute;
using Cluster.Silo.Stores;
using Cluster.Stores.Azure;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Extension methods that add Azure Blob containers to a silo.</summary>
public static class AzureStoresSiloBuilderExtensions
{
    /// <summary>Enables the stores in <c>Cluster:Stores</c> whose URL begins with <c>az://</c>.</summary>
    public static ISiloBuilder AddAzureStores(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(new WorkerPackage(AddAzureStores));
        builder.Services.AddSingleton(new StoreScheme("az", settings => new AzureDriver(settings)));
        return builder;
    }
}
