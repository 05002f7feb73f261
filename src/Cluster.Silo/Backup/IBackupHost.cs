using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Protocol;
using Orleans.Services;

namespace Cluster.Silo.Backup;

/// <summary>One on each silo: its part in backups, restores and recoveries.</summary>
[Alias("Cluster.Backup.IBackupHost")]
internal interface IBackupHost : IGrainService
{
    [Alias("Describe"), ResponseTimeout("00:00:02")]
    Task<BackupHostStatus> DescribeAsync();

    /// <summary>Whether the silo holds a register that a user would miss.</summary>
    [Alias("HasData"), ResponseTimeout("00:00:30")]
    Task<bool> HasDataAsync();

    /// <summary>The epoch of each shard of locks, as this silo's replica of its register has it; 0 where it has none.</summary>
    [Alias("ReadLockEpochs"), ResponseTimeout("00:00:30")]
    Task<long[]> ReadLockEpochsAsync();

    /// <summary>Null when the silo's replicas are up to date and have a restored state; otherwise what they wait for.</summary>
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

/// <summary>What a silo has on its disk.</summary>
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
