using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Schedules;

namespace Cluster.Silo.Schedules;

/// <summary>Keeps each schedule in a register, and their names in another.</summary>
internal sealed class ScheduleStore(ClusterClient cluster, TimeProvider time)
{
    private const int MaxSchedules = 500;

    private Register<string[]> Names => cluster.Registers.GetReserved<string[]>(ReservedNames.Schedules);

    public async Task<string[]> ListNamesAsync(CancellationToken cancellationToken) =>
        (await Names.ReadAsync(cancellationToken: cancellationToken)).Value ?? [];

    public async Task<List<ScheduleRecord>> ListAsync(CancellationToken cancellationToken)
    {
        var names = Array.ConvertAll(await ListNamesAsync(cancellationToken), name => Of(name).Name);
        var records = await cluster.Registers.ReadReservedAsync<ScheduleRecord>(names, cancellationToken);
        return [.. names.Order(StringComparer.Ordinal).Select(name => records[name].Value).OfType<ScheduleRecord>()];
    }

    public Task SetAsync(ScheduleDefinition definition, string folder, string? ifMatch, CancellationToken token)
    {
        var register = Of(definition.Name);
        return cluster.Transactions.RunAsync(
            async transaction =>
            {
                var record = (await transaction.ReadAsync(register)).Value;
                if (record?.Definition == definition && record.Folder == folder)
                    return;

                ETags.Check(ifMatch, record?.ETag, $"schedule {definition.Name}");
                if (record is not null)
                {
                    transaction.Write(register, record.Redefine(definition, folder, time.GetUtcNow()));
                    return;
                }

                var names = (await transaction.ReadAsync(Names)).Value ?? [];
                if (names.Length >= MaxSchedules)
                    throw new ArgumentException($"A cluster can have {MaxSchedules} schedules. Delete some, or combine them.");
                transaction.Write(Names, [.. names, definition.Name]);
                transaction.Write(register, new ScheduleRecord(definition, folder, time.GetUtcNow()));
            },
            cancellationToken: token);
    }

    public Task<bool> DeleteAsync(string name, string? ifMatch, CancellationToken token) => cluster.Transactions.RunAsync(
        async transaction =>
        {
            var names = (await transaction.ReadAsync(Names)).Value ?? [];
            if (!names.Contains(name))
                return false;
            ETags.Check(ifMatch, (await transaction.ReadAsync(Of(name))).Value?.ETag, $"schedule {name}");
            transaction.Write(Names, [.. names.Where(other => other != name)]);
            transaction.Delete(Of(name));
            return true;
        },
        cancellationToken: token);

    /// <summary>Changes a record by compare-and-set. Returns the new record, or null if there is no such schedule.</summary>
    public async Task<ScheduleRecord?> UpdateAsync(
        string name, Func<ScheduleRecord, ScheduleRecord> change, CancellationToken cancellationToken)
    {
        var register = Of(name);
        while (await register.ReadAsync(cancellationToken: cancellationToken) is { Value: { } record } read)
        {
            var changed = change(record);
            if (ReferenceEquals(changed, record))
                return record;
            if ((await register.CompareAndSetAsync(read.Version, changed, cancellationToken: cancellationToken)).Succeeded)
                return changed;
        }

        return null;
    }

    private Register<ScheduleRecord> Of(string name) =>
        cluster.Registers.GetReserved<ScheduleRecord>(ReservedNames.Schedules + ScheduledWork.CheckName(name));
}
