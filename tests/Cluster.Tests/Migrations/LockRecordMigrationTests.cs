using System.Text.Json;
using Cluster.Locks.Protocol;
using Cluster.Silo.Backup;
using Cluster.Silo.Locks;
using Cluster.Silo.Locks.Protocol;
using Cluster.Silo.Migrations;
using Cluster.Silo.Storage;
using Cluster.Tests.Hosting;
using Cluster.Tests.Locks;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cluster.Tests.Migrations;

/// <summary>The records are as 0.5.0 wrote them, while a lease of ten minutes held the lock.</summary>
public sealed class LockRecordMigrationTests
{
    private const string Name = "orders";
    private const long LeaseToken = 1099511627777;
    private const string LeaseId = "1099511627777.0123456789abcdef";

    private const string Live = """
        {"Epoch":1,"Owner":"67ee01fb-abc9-437b-955b-b03721df994e","LeasesLast":"00:00:15.1010101",
        "Sessions":[{"Id":"67ee01fb-abc9-437b-955b-b03721df994e","Route":"sys.client/unknown\u002Bclients","Label":"lease",
        "Leases":[{"Request":"0123456789abcdef","Terms":{"Name":"orders","Mode":0,"Permits":1,"Limit":1,"Key":{"Name":"orders",
        "IsSemaphore":false}},"Duration":"00:10:00","Owner":"report","Token":1099511627777}]}],"Claims":null,"MayHaveRival":false,
        "Breaks":[]}
        """;

    /// <summary>A hand-over that was left in the standby row.</summary>
    private const string Standby = """
        {"Epoch":8388607,"Owner":"00000000-0000-0000-0000-000000000000","LeasesLast":"00:00:00","Sessions":[],"Claims":null,
        "MayHaveRival":false,"Breaks":[],"Role":2,"Kept":{"Epoch":1,"Owner":"ee373ed4-0f54-4b7e-a052-d1adbf9e85bf",
        "LeasesLast":"00:00:15.1010101","Sessions":[{"Id":"ee373ed4-0f54-4b7e-a052-d1adbf9e85bf",
        "Route":"sys.client/unknown\u002Bclients","Label":"lease","Leases":[{"Request":"0123456789abcdef","Terms":{"Name":"orders",
        "Mode":0,"Permits":1,"Limit":1,"Key":{"Name":"orders","IsSemaphore":false}},"Duration":"00:10:00","Owner":"report",
        "Token":1099511627777}]}],"Claims":[{"Session":"ee373ed4-0f54-4b7e-a052-d1adbf9e85bf","Id":1,"Terms":{"Name":"orders","Mode":0,
        "Permits":1,"Limit":1,"Key":{"Name":"orders","IsSemaphore":false}},"Owner":0,"Token":1099511627777,"Ticket":0,
        "TellWanted":false,"TokensWanted":1,"Upgrading":false,"Upgraded":false,"OwnerName":"report","Transaction":null}],
        "MayHaveRival":false,"Breaks":[]}}
        """;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Live, false)]
    [InlineData(Standby, true)]
    public void Record_OfTheOldForm_KeepsItsEpochRoleAndLease_AndIsConvertedOnce(string json, bool isStandby)
    {
        var record = LockShardRecord.Parse(json);

        Assert.Equal((1, isStandby ? RecordRole.Standby : RecordRole.Live), (record.Epoch, record.Role));
        Assert.Equal(
            new RecordedLease("0123456789abcdef", new(Name, default), TimeSpan.FromMinutes(10), "report", LeaseToken),
            Assert.Single(record.Leases));
        Assert.Empty(record.Sessions);
        Assert.Equal(isStandby ? 0 : null, record.Claims?.Count);
        Assert.All(
            [LockRecordMigration.Apply(json), JsonSerializer.Serialize(record)],
            converted => Assert.Same(converted, LockRecordMigration.Apply(converted)));
    }

    [Fact]
    public void Record_WithAClientThatCallsItselfLease_KeepsThatClient()
    {
        var client = new RecordedSession(Guid.NewGuid(), "route", "lease");

        Assert.Equal([client], LockShardRecord.Parse(JsonSerializer.Serialize(new LockShardRecord { Sessions = [client] })).Sessions);
    }

    [Fact]
    public void Restore_FromAndOverStandbyRows_ContinuesAboveTheirEpochs()
    {
        BackupContent.LockShard[] copies = [new(0, Standby)];

        var restored = LockShardRecord.Parse(LockEpochs.Raise(copies, copies, TimeSpan.Zero, TimeSpan.Zero, 0)[0]);

        Assert.Equal((1 + LockShardRecord.LossMargin, RecordRole.Live), (restored.Epoch, restored.Role));
    }

    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lease_InARowOfTheOldForm_StaysHeld_AndTheNextTokenIsHigher(bool keepsInRegisters)
    {
        var storage = new SharedStorage();
        await new JsonRow(storage, LockShardRow.StateName, LockShardRow.GrainOf(LockShards.Of(Name))).WriteAsync(Live, null);
        await using var cluster = new EmbeddedCluster();
        await cluster.StartSiloAsync(
            "silo-1",
            silo => silo.Services.AddKeyedSingleton<IGrainStorage>("Default", storage),
            new() { ["Cluster:Locks:KeepInRegisters"] = $"{keepsInRegisters}" });
        var locks = (await cluster.StartClientAsync()).Locks;

        // The wait outlasts the time in which a new activation grants nothing.
        Assert.Null(await locks.TryAcquireLeaseAsync(Name, 2 * new LockShardSettings().ReclaimWindow, cancellationToken: Token));
        Assert.Equal(LeaseToken, (await locks.RenewLeaseAsync(Name, LeaseId, Token))?.FencingToken);
        Assert.True(await locks.ReleaseLeaseAsync(Name, LeaseId, Token));

        Assert.True((await locks.TryAcquireLeaseAsync(Name, LockCluster.MaxWait, cancellationToken: Token))?.FencingToken > LeaseToken);
    }
}
