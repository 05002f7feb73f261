#pragma warning disable CS0618 // The obsolete names are the ones that a table must implement; the others forward to them.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;
using StackExchange.Redis;

namespace Cluster.Silo.Membership;

/// <summary>The table as Orleans' voting sees it. A write that the <see cref="EvictionGuard"/> refuses fails like a lost race.</summary>
internal sealed partial class GuardedMembershipTable(
    IMembershipTable table, Lazy<EvictionGuard> guard, Lazy<MembershipRepair> repair, JoinTurn turn, TimeProvider time) : IMembershipTable
{
    /// <summary>
    /// A failover of Redis breaks the calls in flight, and Orleans would wait for seconds before it votes again. Repeating a write is safe,
    /// because it names the table's version.
    /// </summary>
    private readonly Retry _failover = new Retry(time, failure => failure is RedisException).Every(TimeSpan.FromMilliseconds(100)) with
    {
        Within = TimeSpan.FromSeconds(5),
    };

    /// <summary>
    /// Hands the guarded table to Orleans' membership manager. Replacing the table's own registration would miss a clustering provider that
    /// is added later.
    /// </summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(EvictionGuard)))
            return;
        services.AddSingleton<EvictionGuard>();
        var manager = services.LastOrDefault(
            service => service is { IsKeyedService: false, ImplementationType.Name: "MembershipTableManager" });
        if (manager is null)
        {
            services.AddSingleton<IConfigurationValidator, Unguarded>();
            return;
        }

        services.AddSingleton<MembershipRepair>();
        services.AddSingleton<JoinTurn>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<JoinTurn>());
        services[services.IndexOf(manager)] = ServiceDescriptor.Singleton(manager.ServiceType, provider =>
        {
            // Orleans recognizes its development table by type. That table is hosted in a silo, not in an external store.
            var table = provider.GetRequiredService<IMembershipTable>();
            var turn = provider.GetRequiredService<JoinTurn>();
            var guarded = table.GetType().Name == "SystemTargetBasedMembershipTable"
                ? table
                : new GuardedMembershipTable(
                    table, new(provider.GetRequiredService<EvictionGuard>), new(provider.GetRequiredService<MembershipRepair>), turn,
                    provider.GetRequiredService<TimeProvider>());
            return ActivatorUtilities.CreateInstance(provider, manager.ImplementationType!, guarded);
        });
    }

    public Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) => turn.EndAfterAsync(_failover.RunAsync(
        () => guard.Value.Allows(entry) ? table.UpdateRowAsync(entry, etag, tableVersion, CancellationToken.None) : Task.FromResult(false),
        CancellationToken.None));

    public Task InitializeMembershipTable(bool tryInitTableVersion) =>
        table.InitializeMembershipTableAsync(tryInitTableVersion, CancellationToken.None);

    public Task DeleteMembershipTableEntries(string clusterId) =>
        table.DeleteMembershipTableEntriesAsync(clusterId, CancellationToken.None);

    public Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        table.CleanupDefunctSiloEntriesAsync(beforeDate, CancellationToken.None);

    public Task<MembershipTableData> ReadRow(SiloAddress key) => table.ReadRowAsync(key, CancellationToken.None);

    public Task<MembershipTableData> ReadAll() => _failover.RunAsync(repair.Value.ReadAsync, CancellationToken.None);

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        turn.EndAfterAsync(table.InsertRowAsync(entry, tableVersion, CancellationToken.None));

    public Task UpdateIAmAlive(MembershipEntry entry) => table.UpdateIAmAliveAsync(entry, CancellationToken.None);

    /// <summary>Logs a warning at startup that the guard is not installed.</summary>
    private sealed partial class Unguarded(ILogger<EvictionGuard> logger) : IConfigurationValidator
    {
        public void ValidateConfiguration() => LogUnguarded(logger);

        [LoggerMessage(2, LogLevel.Warning, "This version of Orleans has a membership manager that Cluster does not know. "
            + "After a network partition, a minority of silos may declare the majority dead")]
        private static partial void LogUnguarded(ILogger logger);
    }
}
