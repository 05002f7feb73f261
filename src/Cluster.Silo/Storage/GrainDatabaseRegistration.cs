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
    /// <summary>
    /// Keeps the states of the storage provider of this name in the database. Their types need <c>[GenerateSerializer]</c>.
    /// </summary>
    public static void AddGrainDatabase(this ISiloBuilder builder, GrainDatabase database)
    {
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.Services.AddSingleton(_ => database);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, GrainDatabaseUpgrade>());

        // The options are those of Orleans' storage, so that a host can set another serializer where it did before.
        builder.Services.AddOptions<AdoNetGrainStorageOptions>(database.Name).Configure<Serializer>((storage, serializer) =>
        {
            // Orleans' own format rather than JSON: fields are known by their [Id] and types by their [Alias], so that code may be renamed
            // over stored states.
            storage.GrainStorageSerializer = new OrleansGrainStorageSerializer(serializer);
        });
        builder.Services.AddGrainStorage(database.Name, (services, name) => new DatabaseGrainStorage(
            database,
            services.GetRequiredService<IOptionsMonitor<AdoNetGrainStorageOptions>>().Get(name),
            services.GetProviderClusterOptions(name).Value,
            services.GetRequiredService<IActivatorProvider>()));
    }
}
