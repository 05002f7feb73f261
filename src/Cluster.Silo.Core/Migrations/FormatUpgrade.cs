using Cluster.Messaging.Hosting;
using Cluster.Silo.Membership;
using Cluster.Silo.Storage;
using Orleans.Runtime;

namespace Cluster.Silo.Migrations;

/// <summary>
/// Records the current storage format, which keeps silos of earlier releases from starting. If a silo with another protocol still runs,
/// this silo fails to start instead, and leaves the storage to that one.
/// </summary>
/// <remarks>
/// This is the whole migration at startup. The other classes in this folder convert a record when it is read, and its next write stores the
/// new form. So a silo may be killed at any moment, and a restored backup needs no step of its own.
/// </remarks>
internal sealed class FormatUpgrade(
    IEnumerable<GrainDatabase> databases,
    SiloFolders folders,
    IClusterMembershipService membership,
    ISiloPing ping,
    ProtocolCheck protocol,
    TimeProvider time) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>A silo that stays silent may be gone. If it is not, its connections are refused later.</summary>
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(3);

    // Other silos answer only once this one is in the membership table.
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(FormatUpgrade), ServiceLifecycleStage.AfterRuntimeGrainServices + 1, UpgradeAsync);

    private async Task UpgradeAsync(CancellationToken cancellationToken)
    {
        var active = membership.CurrentSnapshot.Members.Values.Where(member => member.Status == SiloStatus.Active);
        Task pings = Task.WhenAll(active.Select(member => ping.PingAsync(member.SiloAddress)));
        pings.Ignore();
        await pings.WaitAsync(PingTimeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (protocol.Refusal is { } refusal)
            throw new ClusterException($"This silo cannot join. {refusal}");

        foreach (var database in databases)
            await database.RecordFormatAsync(cancellationToken);
        StorageFormatFile.Record(folders.Root);
    }
}
