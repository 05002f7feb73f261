using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Backup;

internal static class BackupSiloBuilderExtensions
{
    public static void AddBackups(this ISiloBuilder builder)
    {
        var services = builder.Services;
        if (services.Any(service => service.ServiceType == typeof(RestoreAgent)))
            return;
        services.AddSingleton<BackupHosts>();
        services.AddSingleton<BackupSource>();
        services.AddSingleton<FrozenReplicas>();
        services.AddSingleton<OmittedFiles>();
        services.AddSingleton<RestoreOrders>();
        services.AddSingleton<RestoreSeed>();
        services.AddSingleton<StoredBackups>();
        services.AddSingleton<StoredReminders>();
        services.AddSingleton<TableRestore>();
        services.AddHealthChecks().AddCheck<BackupHealthCheck>("backup", tags: ["advisory"]);
        services.AddSection<ClusterBackupOptions>(builder.Configuration, ClusterBackupOptions.SectionName);
        services.AddLifecycleParticipant<BackupSchedule>();
        services.AddLifecycleParticipant<RestoreAgent>();
        builder.AddGrainService<BackupHost>();
    }
}
