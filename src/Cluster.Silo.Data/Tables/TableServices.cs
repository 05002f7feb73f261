using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Silo.Tables;

internal static class TableServices
{
    public static void AddTables(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton<DeltaTables>();
        services.AddSingleton<CatalogStorage>();
        services.AddSingleton<TableCatalog>();
        services.AddSingleton<TargetGuard>();
        services.AddSingleton<TableWrites>();
        services.AddSingleton<TableMaintenance>();
    }
}
