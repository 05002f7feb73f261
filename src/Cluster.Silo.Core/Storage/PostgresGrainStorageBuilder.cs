using Cluster.Silo.Storage;
using Cluster.Storage;
using Microsoft.Extensions.Configuration;
using Orleans.Providers;

[assembly: RegisterProvider("PostgresDatabase", "GrainStorage", "Silo", typeof(PostgresGrainStorageBuilder))]

namespace Cluster.Silo.Storage;

/// <summary>
/// Handles <c>Orleans:GrainStorage:NAME:ProviderType=PostgresDatabase</c>. Aspire writes this provider type for a PostgreSQL database, but
/// Orleans does not recognize it.
/// </summary>
internal sealed class PostgresGrainStorageBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.AddGrainDatabase(
            new PostgresGrainDatabase(name ?? "Default", builder.Configuration.RequireConnectionString(configurationSection)));
}
