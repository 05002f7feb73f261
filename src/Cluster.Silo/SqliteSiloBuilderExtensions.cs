using Cluster;
using Cluster.Shared;
using Cluster.Silo;
using Cluster.Silo.Membership;
using Cluster.Silo.Storage;
using Cluster.Storage;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Orleans.Hosting;

/// <summary>Extension methods that configure all of a silo's storage with SQLite.</summary>
public static class SqliteSiloBuilderExtensions
{
    private const string Identity = "cluster";

    /// <summary>
    /// Stores all of the silo's data in one folder: membership, reminders and grain state in the SQLite file <c>cluster.db</c>, and
    /// registers next to it. Silos on this machine that use the same folder form one cluster, and listen on loopback only. A silo that has
    /// neither a name nor ports configured is assigned its own. The silos admit only programs that can read the secret in the folder.
    /// </summary>
    /// <param name="builder">The silo builder. Also call <c>AddCluster()</c> on it, before or after this method.</param>
    /// <param name="folder">The data folder. It is created if it does not exist. Keep it for as long as you need the data.</param>
    public static ISiloBuilder UseSqlite(this ISiloBuilder builder, string folder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(folder);

        var path = Path.GetFullPath(folder);
        var connectionString = new SqliteConnectionStringBuilder { DataSource = Path.Combine(path, "cluster.db") }.ConnectionString;
        var services = builder.Services;
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton(_ => new SqliteClusterDatabase(connectionString));
        services.AddSingleton<IMembershipTable, SqliteMembershipTable>();
        services.AddSingleton<SqliteMembership>();
        builder.AddReminders();
        services.AddSingleton<IReminderTable, SqliteReminderTable>();
        builder.AddGrainDatabase(new SqliteGrainDatabase("Default", connectionString));

        // The folder defines the cluster. Another cluster's IDs in the environment must not hide its data.
        services.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (Identity, Identity));
        services.AddOptions<ClusterRegistersOptions>().Configure(registers => registers.Folder ??= Path.Combine(path, "registers"));
        services.Configure<ClusterFilesOptions>(files => files.Databases.Add(Path.Combine(path, "cluster.db")));
        services.Configure<ClusterFilesOptions>(files => files.MainFolder = Disk.CreatePrivateFolder(Path.Combine(path, "files")));
        builder.AddLocalIdentity();
        return builder;
    }

    /// <summary>Assigns a default name and ports to a silo in a single-machine cluster.</summary>
    internal static void AddLocalIdentity(this ISiloBuilder builder)
    {
        if (builder.Services.Any(service => service.ServiceType == typeof(LocalIdentity)))
            return;

        builder.Services.AddSingleton(provider => new LocalIdentity(
            provider.GetRequiredService<IHostEnvironment>().ApplicationName, provider.GetRequiredService<SiloFolders>().RegistersOf("")));
        builder.Services.AddDefaults<EndpointOptions, LocalIdentity>((endpoints, identity) => identity.Complete(endpoints));
    }
}
