using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Silo.Backup;

/// <summary>Reads and replaces the whole reminder table, whatever its provider is.</summary>
internal sealed class StoredReminders(IServiceProvider services)
{
    /// <summary>Whether the silo has reminders that outlive a restart.</summary>
    public bool IsConfigured => Table?.GetType().Name is not (null or "InMemoryReminderTable");

    private IReminderTable? Table => services.GetService<IReminderTable>();

    /// <exception cref="ClusterException">The table cannot be read.</exception>
    public async Task<IList<ReminderEntry>> ReadAsync()
    {
        try
        {
            // A range that ends where it begins is the whole ring of hashes.
            return IsConfigured ? (await Table!.ReadRows(0, 0)).Reminders : [];
        }
        catch (Exception failure)
        {
            // Each provider has exceptions of its own, which a client may not be able to deserialize.
            throw new ClusterException($"The reminders cannot be read, and nothing was changed. {failure.Message}");
        }
    }

    /// <summary>Replaces all reminders, before any silo has started its reminder service. Safe to repeat after a crash.</summary>
    public async Task ReplaceAsync(IReadOnlyList<ReminderEntry> entries, CancellationToken cancellationToken)
    {
        var table = Table!;
        await table.StartAsync(cancellationToken);
        await Parallel.ForEachAsync(
            await ReadAsync(),
            cancellationToken,
            async (old, token) => await table.RemoveRow(old.GrainId, old.ReminderName, old.ETag!, token));
        await Parallel.ForEachAsync(entries, cancellationToken, async (entry, token) => await table.UpsertRow(entry, token));
    }
}
