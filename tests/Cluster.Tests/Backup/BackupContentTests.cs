using System.Security.Cryptography;
using System.Text.Json;
using Cluster.Backup;
using Cluster.Registers.Protocol;
using Cluster.Silo.Backup;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Backup;

/// <summary>Tests the backup file format, and the rules for what is backed up and restored.</summary>
public sealed class BackupContentTests
{
    private static readonly ReplicaMember[] Members = [new("a", 1), new("b", 2), new("c", 3)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task File_WithAnyByteChangedOrAnyEndCutOff_IsRefused()
    {
        using var written = new MemoryStream();
        using var writer = new BackupWriter(written, Token);
        await writer.WriteAsync(new BackupContent.Register("name", [0, 1]));
        await writer.EndAsync(DateTimeOffset.UnixEpoch, "production", ["c"], []);
        var file = written.ToArray();

        var summary = await VerifyAsync(file);
        Assert.Equal((Convert.ToHexStringLower(SHA256.HashData(file[..^32])), "production"), (summary.Checksum, summary.ClusterId));
        for (var index = 0; index < file.Length; index++)
        {
            var changed = file.ToArray();
            changed[index] ^= 4;
            await Assert.ThrowsAsync<ClusterException>(() => VerifyAsync(changed));
            await Assert.ThrowsAsync<ClusterException>(() => VerifyAsync(file[..index]));
        }

        static Task<BackupSummary> VerifyAsync(byte[] bytes) => BackupFile.VerifyAsync(new MemoryStream(bytes), "it", Token);
    }

    [Fact]
    public void Shard_TakesTheNewestValue_AndAProposalThatMayHaveBeenChosen()
    {
        var (first, second) = (new Versioned(new(0, 0, 1), default, [0, 1]), new Versioned(new(0, 0, 2), default, [0, 2]));
        var (old, proposal) = (RegisterState.Initial with { Current = first }, new Proposal(new(1, 1), first.Version, second, false));
        var deleted = old with { Current = second with { Value = null } };

        var content = ShardContent.Merge(
        [
            Replica(0, ("missed", old with { Current = second }), ("open", old), ("deleted", old)),
            Replica(0, ("missed", old), ("open", old with { Accepted = proposal }), ("deleted", deleted)),
        ]);

        var values = content.Registers.Select(register => (register.Name, (int)register.Value.Value![1]));
        Assert.Equal([("missed", 2), ("open", 2)], values.Order());
    }

    [Fact]
    public void Shard_WithAnOldCopyAmongItsReplicas_BringsNothingBackThatWasRemoved()
    {
        var held = RegisterState.Initial with { Current = new Versioned(new(0, 0, 1), default, [0, 1]) };

        var content = ShardContent.Merge([Replica(0, ("kept", held), ("removed", held)), Replica(9, ("kept", held))]);

        Assert.Equal("kept", Assert.Single(content.Registers).Name);
    }

    [Fact]
    public void Restore_RaisesTheVersionInsideAPromise_AndInsideAValueThatCameBackAfterOne()
    {
        var before = new RegisterContent(new Carstamp(0, 0, 12), StoredValue.Wrap([1], null), null);
        var promise = new RegisterPromise(1, 2, 3, 4);
        var raised = new RaisedVersions(1000);

        var promised = raised.Of(new BackupContent.Register("a", before.With(promise, StoredValue.Wrap([2], null))));
        var broken = RegisterContent.Of(raised.Of(new BackupContent.Register("a", before.Settled(isCommitted: false))));

        var content = RegisterContent.Of(promised);
        Assert.Equal((1000, 1000, promise), (content.Version.Time, broken.Version.Time, content.Pending!.Promise));
        Assert.True(content.Version < promised.Version);
        Assert.Equal([before.Stored, before.Stored, [0, 2]], new[] { content.Stored, broken.Stored, content.Pending.After });
    }

    [Fact]
    public void Tokens_OfARestoreIntoAFreshCluster_AreAboveThoseOfAnEarlierRecoveryOrRestore()
    {
        BackupContent.LockShard[] backup = [new(0, """{"Epoch":5}""")];
        var (year, day, minutes) = (TimeSpan.FromDays(365), TimeSpan.FromDays(1), TimeSpan.FromMinutes(20));

        var recovered = Raise(backup, TimeSpan.Zero, year);
        var restored = Raise([], day, year + day);
        var overThat = Raise([restored], day, year + day);
        var elsewhere = Raise([], day + minutes, year + day + minutes);

        long[] epochs = [.. new[] { recovered, restored, overThat, elsewhere }.Select(Epoch)];
        Assert.Equal(epochs.Distinct().Order(), epochs);

        BackupContent.LockShard Raise(BackupContent.LockShard[] present, TimeSpan sinceBackup, TimeSpan sinceFounding) =>
            new(0, LockEpochs.Raise(backup, present, sinceBackup, sinceFounding, 0)[0]);

        static long Epoch(BackupContent.LockShard record) => JsonElement.Parse(record.Json).GetProperty("Epoch").GetInt64();
    }

    [Fact]
    public void Backup_NeedsAQuorumThatVotes()
    {
        var map = Map(Members);

        Assert.Equal(["a", "b"], CutPlan.ForBackup([Silo(Members[0], map), Silo(Members[1], map)], map.Identity)!.Silos);
        Assert.Null(CutPlan.ForBackup([Silo(Members[0], map), Silo(Members[1], map) with { Voting = new long[64] }], map.Identity));
        Assert.Null(CutPlan.ForBackup([Silo(Members[0], map), Silo(new("b", 9), map)], map.Identity));
    }

    [Fact]
    public void Recovery_ReportsShardsWithoutAReplica_AndDoesNotChooseBetweenClusters()
    {
        var map = Map(Members);
        map = map with { Shards = [map.Shards[0] with { Members = [Members[1], Members[2], new("d", 4)] }, .. map.Shards.Skip(1)] };
        BackupHostStatus[] silos = [Silo(Members[0], map), Silo(new("b", 9), map)];
        var stranger = Silo(new("e", 5), Map([new("e", 5)]));

        var plan = CutPlan.ForRecovery(silos, null).Describe(silos);

        Assert.Equal((0, 63, 1), (plan.WholeShards, plan.MinorityShards, plan.LostShards));
        Assert.Equal(["b", "c", "d"], plan.GivenUp);
        Assert.Contains("a; e", Assert.Throws<ClusterException>(() => CutPlan.ForRecovery([.. silos, stranger], null)).Message);
        Assert.Equal(["a"], CutPlan.ForRecovery([.. silos, stranger], "a").Silos);
        Assert.Throws<ClusterException>(() => CutPlan.ForRecovery([silos[1]], null));
    }

    private static byte[] Replica(long floor, params (string Name, RegisterState State)[] registers) =>
        ShardContent.Encode(new FrozenShard(registers.Select(register => KeyValuePair.Create(register.Name, register.State)), [], floor));

    private static RegisterMap Map(ReplicaMember[] members)
    {
        var map = RegisterMap.Create(
            [.. Enumerable.Repeat(members, RegisterShards.Count)],
            new Dictionary<string, string>(),
            DateTimeOffset.FromUnixTimeMilliseconds(7));
        return map with { Shards = [.. map.Shards.Select(shard => shard.Activate())] };
    }

    private static BackupHostStatus Silo(ReplicaMember member, RegisterMap map) =>
        new(member, map.ToString(), [.. Enumerable.Repeat(7L, 64)]);
}
