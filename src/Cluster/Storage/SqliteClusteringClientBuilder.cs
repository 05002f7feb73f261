using Cluster.Security;
using Cluster.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Messaging;
using Orleans.Providers;

[assembly: RegisterProvider("Sqlite", "Clustering", "Client", typeof(SqliteClusteringClientBuilder))]

namespace Cluster.Storage;

/// <summary>Configures a client for <c>Orleans:Clustering:ProviderType=Sqlite</c>.</summary>
internal sealed class SqliteClusteringClientBuilder : IProviderBuilder<IClientBuilder>
{
    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        builder.Services.AddSqliteClusterDatabase(builder.Configuration, configurationSection);
        builder.Services.AddSingleton<IGatewayListProvider, SqliteGatewayListProvider>();
        builder.Services.AddSingleton<SqliteMembership>();

        // Also for an Orleans client that does not call AddCluster.
        SecretCheck.AddToClient(builder);
    }
}
