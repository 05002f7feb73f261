using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Protocol;
using Orleans.Services;

namespace Cluster.Silo.Backup;

/// <summary>The per-silo service for backups, restores and recoveries.</summary>
[Alias("Cluster.Backup.IBackupHost")]
internal interface IBackupHost : IGrainService
{
    [Alias("Describe"), ResponseTimeout("00:00:02")]
    Task<BackupHostStatus> DescribeAsync();

    /// <summary>Whether the silo's registers hold user data.</summary>
    [Alias("HasData"), ResponseTimeout("00:00:30")]
    Task<bool> HasDataAsync();

    /// <summary>Reads each lock shard's epoch from this silo's replicas. The epoch is 0 if the silo has no copy.</summary>
    [Alias("ReadLockEpochs"), ResponseTimeout("00:00:30")]
    Task<long[]> ReadLockEpochsAsync();

    /// <summary>Describes what the silo's replicas still wait for, or returns null if they have the complete restored state.</summary>
    /// <param name="convergent">See <see cref="RestoreOrder.Convergent"/>.</param>
    [Alias("Awaits"), ResponseTimeout("00:00:05")]
    Task<string?> AwaitsAsync(int[] convergent);

    /// <inheritdoc cref="FrozenReplicas.FreezeAsync"/>
    [Alias("Freeze"), ResponseTimeout("00:00:05")]
    Task<BackupHostStatus> FreezeAsync(Guid cut);

    /// <inheritdoc cref="FrozenReplicas.Keep"/>
    [Alias("Keep"), ResponseTimeout("00:00:02")]
    Task<bool> KeepAsync(Guid cut, TimeSpan hold);

    /// <inheritdoc cref="FrozenReplicas.Read"/>
    [Alias("Read"), ResponseTimeout("00:00:30")]
    Task<byte[]> ReadAsync(Guid cut, int shard, bool isHolder, int offset);

    /// <inheritdoc cref="FrozenReplicas.Drop"/>
    [Alias("Drop"), ResponseTimeout("00:00:02")]
    Task DropAsync(Guid cut);

    /// <summary>Asks the silo to read the <see cref="RestoreOrder"/> now.</summary>
    [Alias("Wake"), ResponseTimeout("00:00:02")]
    Task WakeAsync();
}

/// <summary>The state of a silo's disk.</summary>
/// <param name="Member">Its name and the identity of its disk.</param>
/// <param name="KeptMap">The map beside its log; null when it has none.</param>
/// <param name="Voting">For each durable shard, the epoch under which its replica votes; 0 when it does not.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Backup.BackupHostStatus")]
internal sealed record BackupHostStatus(
    [property: Id(0)] ReplicaMember Member, [property: Id(1)] string? KeptMap, [property: Id(2)] long[] Voting)
{
    public string Name => Member.Name;

    public RegisterMap? ParseMap() => KeptMap is null ? null : RegisterMap.Parse(KeptMap);
}
