using Cluster.Silo.Compute;
using Cluster.Silo.Stores;
using Cluster.Stores.S3;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Extension methods that add S3 buckets to a silo.</summary>
public static class S3StoresSiloBuilderExtensions
{
    /// <summary>Enables the stores in <c>Cluster:Stores</c> whose URL begins with <c>s3://</c>.</summary>
    public static ISiloBuilder AddS3Stores(this ISiloBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(new WorkerPackage(AddS3Stores));
        builder.Services.AddSingleton(new StoreScheme("s3", settings => new S3Driver(settings)));
        return builder;
    }
}
