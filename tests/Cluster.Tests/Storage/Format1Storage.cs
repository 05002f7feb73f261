using System.Reflection;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Cluster.Tests.Storage;

/// <summary>The first release's grain storage: Orleans' own provider with that release's SQL script.</summary>
internal static class Format1Storage
{
    /// <summary>Initializes the storage as a silo of that release does at startup.</summary>
    public static async Task<IGrainStorage> StartAsync(IServiceProvider services, GrainDatabase database)
    {
        var isSqlite = database is SqliteGrainDatabase;
        await using (var connection = await database.Source.OpenConnectionAsync())
        await using (var command = connection.CreateCommand())
        {
            command.CommandText = Script(isSqlite ? "sqlite" : "postgres");
            await command.ExecuteNonQueryAsync();
        }

        var storage = new AdoNetGrainStorage(
            services.GetRequiredService<IActivatorProvider>(),
            NullLogger<AdoNetGrainStorage>.Instance,
            Options.Create(new AdoNetGrainStorageOptions
            {
                Invariant = isSqlite ? "System.Data.SQLite" : "Npgsql",
                DataSource = database.Source,
                GrainStorageSerializer = new OrleansGrainStorageSerializer(services.GetRequiredService<Serializer>()),
            }),
            services.GetRequiredService<IOptions<ClusterOptions>>(),
            database.Name);
        var silo = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
        storage.Participate(silo);
        await silo.OnStart();
        return storage;
    }

    private static string Script(string dialect)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream($"Format1.grains.{dialect}.sql")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
