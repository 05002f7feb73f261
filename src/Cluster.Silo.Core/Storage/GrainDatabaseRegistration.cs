using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Configuration.Overrides;
using Orleans.Runtime;
using Orleans.Runtime.Hosting;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Cluster.Silo.Storage;

internal static class GrainDatabaseRegistration
{
    /// <summary>Registers a grain storage provider under the database's name. State types need <c>[GenerateSerializer]</c>.</summary>
    public static void AddGrainDatabase(this ISiloBuilder builder, GrainDatabase database)
    {
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.Services.AddSingleton(_ => database);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, GrainDatabaseUpgrade>());

        // Reuse the options of Orleans' provider, so that a host's existing serializer setting still applies.
        builder.Services.AddOptions<AdoNetGrainStorageOptions>(database.Name).Configure<Serializer>((storage, serializer) =>
        {
            // Use Orleans' binary format instead of JSON. It identifies fields by [Id] and types by [Alias], so stored states survive
            // renames.
            storage.GrainStorageSerializer = new OrleansGrainStorageSerializer(serializer);
        });
        builder.Services.AddGrainStorage(database.Name, (services, name) => new DatabaseGrainStorage(
            database,
            services.GetRequiredService<IOptionsMonitor<AdoNetGrainStorageOptions>>().Get(name),
            services.GetProviderClusterOptions(name).Value,
            services.GetRequiredService<IActivatorProvider>()));
    }
}
