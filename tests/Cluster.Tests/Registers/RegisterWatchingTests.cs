using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;

namespace Cluster.Tests.Registers;

/// <summary>Tests the APIs that inspect registers.</summary>
[Collection(SharedRegisters.Name)]
public sealed class RegisterWatchingTests(RegisterCluster cluster)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterRegisters Registers => cluster.Client.Registers;

    [Fact]
    public async Task ListAsync_OfAPrefix_GivesTheFirstThatExistInOrder()
    {
        await Registers.WriteManyAsync(
            Enumerable.Range(1, 30).Select(number => KeyValuePair.Create($"list/{number:00}", number)), cancellationToken: Token);
        await Registers.Get<int>("list/02").DeleteAsync(cancellationToken: Token);
        await Registers.Counter("list/00").AddAsync(1, Token);

        var listed = await Eventually.GivesAsync(
            () => Registers.ListAsync("list/", 5, Token),
            found => found.Select(register => register.Name).SequenceEqual(["list/00", "list/01", "list/03", "list/04", "list/05"]));

        Assert.Equal(
            [RegisterType.Counter, RegisterType.Value, RegisterType.Value, RegisterType.Value, RegisterType.Value],
            listed.Select(register => register.Type));
        Assert.Empty(await Registers.ListAsync("LIST/", cancellationToken: Token));
    }

    [Fact]
    public async Task ListAsync_RightAfterDeletions_LeavesThemOut()
    {
        await Registers.Get<int>("cleared/last").WriteAsync(1, cancellationToken: Token);
        for (var round = 0; round < 5; round++)
        {
            var names = Enumerable.Range(0, 200).ToDictionary(number => $"cleared/{number}");
            await Registers.WriteManyAsync(names, cancellationToken: Token);
            await Task.WhenAll(names.Keys.Select(name => Registers.Get<int>(name).DeleteAsync(cancellationToken: Token).AsTask()));

            Assert.Equal("cleared/last", Assert.Single(await Registers.ListAsync("cleared/", 3, Token)).Name);
        }
    }

    [Fact]
    public async Task CompareAndDeleteAsync_OfAnOldVersion_KeepsTheValue_AndOfTheCurrentOneDeletesIt()
    {
        var register = Registers.Get<int>("compared away");
        var old = await register.WriteAsync(1, cancellationToken: Token);
        var current = await register.WriteAsync(2, cancellationToken: Token);

        Assert.True(await register.CompareAndDeleteAsync(old.Version, Token) is { Succeeded: false, Current.Value: 2 });
        Assert.False((await register.CompareAndDeleteAsync(RegisterVersion.None, Token)).Succeeded);
        Assert.True(await register.CompareAndDeleteAsync(current.Version, Token) is { Succeeded: true, Current.Exists: false });
        Assert.True(await register.CompareAndDeleteAsync(current.Version, Token) is { Succeeded: false, Current.Exists: false });
    }

    [Fact]
    public async Task DescribeAsync_OfAStrongRegister_ShowsThatAllReplicasComeToHoldIt()
    {
        var written = await Registers.Get<string>("described").WriteAsync("hello", cancellationToken: Token);

        var status = await Eventually.GivesAsync(
            () => Registers.DescribeAsync("described", cancellationToken: Token),
            found => found is { Agrees: true, Version: var version } && version == written.Version);

        Assert.Equal(["silo-1", "silo-2", "silo-3"], status!.Replicas.Select(replica => replica.Silo));
        Assert.Contains(status.Home, status.Replicas.Select(replica => replica.Silo));
        Assert.All(status.Replicas, replica =>
        {
            Assert.True(replica is { IsReachable: true, Votes: true, Exists: true, IsBehind: false, Bytes: > 5 });
            Assert.Equal(written.Version, replica.StrongVersion);
            Assert.NotNull(replica.Since);
            Assert.Equal(TimeSpan.Zero, replica.BehindFor);
        });
        Assert.Single(status.Replicas.Select(replica => replica.Fingerprint).Distinct());
    }

    [Fact]
    public async Task DescribeAsync_OfAWeakerWriteOverAStrongOne_ShowsBothVersions()
    {
        var strong = await Registers.Get<string>("both").WriteAsync("strong", cancellationToken: Token);
        await Eventually.GivesAsync(
            () => Registers.DescribeAsync("both", cancellationToken: Token),
            found => found is { Agrees: true } && found.Version == strong.Version);
        var weaker = await Registers.Get<string>("both").WriteAsync("weaker", ConsistencyLevel.Eventual, cancellationToken: Token);

        var status = await Eventually.GivesAsync(
            () => Registers.DescribeAsync("both", cancellationToken: Token),
            found => found is { Agrees: true } && found.Version == weaker.Version);

        Assert.All(status!.Replicas, replica => Assert.Equal((weaker.Version, strong.Version), (replica.Version, replica.StrongVersion)));
    }

    [Fact]
    public async Task DescribeAsync_OfADeletedRegister_ReportsItsDeletion_AndOfAnUnknownOneNothing()
    {
        await Registers.Get<string>("gone").WriteAsync("x", cancellationToken: Token);
        var deleted = await Registers.Get<string>("gone").DeleteAsync(cancellationToken: Token);
        var status = await Eventually.GivesAsync(
            () => Registers.DescribeAsync("gone", cancellationToken: Token), found => found is { Agrees: true, Exists: false });

        Assert.Equal(deleted.Version, status!.Version);
        Assert.Null(await Registers.DescribeAsync("never created", cancellationToken: Token));
        Assert.Null(await Registers.DescribeAsync("gone", RegisterType.Map, Token));
    }

    [Fact]
    public void Measures_OfTheClustersOwnRegisters_AreLeftOut()
    {
        var measures = new RegisterMeasures();
        foreach (var name in new[] { ReservedNames.Locks + 1, ReservedNames.Sagas + "trip", "cluster/mine" })
        {
            var read = new RegisterOp { Id = default, Name = name, Kind = RegisterOpKind.Read, Timeout = TimeSpan.Zero };
            measures.Count(read, RegisterReply.Unknown, TimeSpan.Zero);
        }

        Assert.Equal(1, Assert.Single(measures.Read(owed: 0).Levels).Failed);
    }

    [Fact]
    public async Task StatisticsAsync_AfterOperations_CountsThemByLevel()
    {
        var before = await Registers.StatisticsAsync(Token);
        var register = Registers.Get<int>("counted");
        for (var number = 0; number < 10; number++)
        {
            await register.WriteAsync(number, cancellationToken: Token);
            await register.ReadAsync(ConsistencyLevel.Eventual, Token);
        }

        await Assert.ThrowsAsync<QuorumUnreachableException>(() => register.ReadAsync(ConsistencyLevel.Replicas(9, 1), Token).AsTask());
        var after = await Registers.StatisticsAsync(Token);

        // Other tests of this class may add to the counts.
        Assert.True(
            Came(ConsistencyKind.Strong, isRead: false) is { Latency.Count: >= 10 } writes && writes.Latency.Quantile(0.5) > TimeSpan.Zero);
        Assert.True(Came(ConsistencyKind.Eventual, isRead: true).Latency.Count >= 10);
        Assert.True(Came(ConsistencyKind.Replicas, isRead: true).Failed >= 1);

        RegisterUse Came(ConsistencyKind level, bool isRead) =>
            before.Of(level, isRead) is { } earlier ? after.Of(level, isRead)!.Since(earlier) : after.Of(level, isRead)!;
    }
}
