using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cluster.Silo.Backup;

/// <summary>The latest restore or recovery order: one row of grain storage, updated conditionally on its ETag.</summary>
/// <param name="Id">Identifies the order and its <see cref="StagedState"/>.</param>
/// <param name="Seed">The silo that has the new state on its disk.</param>
/// <param name="Floor">The first epoch of the new map, and the time of the new versions.</param>
/// <param name="IsRecovery">Whether grain storage stays as it is.</param>
internal sealed record RestoreOrder(Guid Id, string Seed, long Floor, bool IsRecovery)
{
    public const string StateName = "restore";

    public static GrainId Grain { get; } = GrainId.Create("cluster-registers", "restore");

    /// <summary>The silos that were running when the order was issued.</summary>
    public IReadOnlyList<string> Silos { get; init; } = [];

    /// <summary>The silos that have exited since the order was issued.</summary>
    public IReadOnlyList<string> Ended { get; init; } = [];

    /// <summary>How many counters, sets and maps each shard of the new state has.</summary>
    public int[] Convergent { get; init; } = [];

    /// <summary>The floor of the latest order that took effect, or 0 if none has. Logs of earlier maps are obsolete.</summary>
    public long Applied { get; init; }

    /// <summary>Why the order was abandoned, or null if it is pending or applied.</summary>
    public string? Abandoned { get; init; }

    /// <summary>Whether the seed must still replace the reminders, after the order is applied and before any silo starts.</summary>
    public bool AwaitsReminders { get; init; }

    [JsonIgnore]
    public bool IsPending => Abandoned is null && Applied != Floor;

    public override string ToString() => JsonSerializer.Serialize(this);
}

/// <summary>Reads and writes the <see cref="RestoreOrder"/>.</summary>
internal sealed class RestoreOrders(IServiceProvider services)
{
    /// <summary>Whether grain storage is of a kind that can be backed up.</summary>
    public bool IsSupported => services.GetServices<GrainDatabase>().Any(database => database.Name == "Default")
        && services.GetKeyedService<IGrainStorage>("Default") is DatabaseGrainStorage;

    /// <exception cref="ClusterException">Grain storage is of another kind.</exception>
    public DatabaseGrainStorage Storage => IsSupported
        ? (DatabaseGrainStorage)services.GetRequiredKeyedService<IGrainStorage>("Default")
        : throw new ClusterException(
            "Backup, restore and recovery need the grain storage named Default to be of the provider type PostgresDatabase or Sqlite.");

    private JsonRow Row => new(Storage, RestoreOrder.StateName, RestoreOrder.Grain);

    public async Task<(RestoreOrder? Order, string? ETag)> ReadAsync()
    {
        var (json, eTag) = await Row.ReadAsync();
        return (json is null ? null : JsonSerializer.Deserialize<RestoreOrder>(json), eTag);
    }

    /// <exception cref="InconsistentStateException">The order was changed concurrently.</exception>
    public Task WriteAsync(RestoreOrder order, string? eTag) => Row.WriteAsync(order.ToString(), eTag);

    /// <summary>Changes an order, unless it is no longer pending.</summary>
    public async Task ChangeAsync(Guid id, Func<RestoreOrder, RestoreOrder> change)
    {
        while (await ReadAsync() is ({ IsPending: true } order, var eTag) && order.Id == id)
        {
            try
            {
                await WriteAsync(change(order), eTag);
                return;
            }
            catch (InconsistentStateException)
            {
                // Conflicts are expected, because all silos report their shutdown at about the same time.
            }
        }
    }
}
