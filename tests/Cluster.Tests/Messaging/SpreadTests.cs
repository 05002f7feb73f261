using Cluster.Locks.Protocol;
using Cluster.Messaging.Hosting;
using Cluster.Registers.Protocol;
using Cluster.Silo.Locks;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Transactions.Hosting;
using Cluster.Tests.Hosting;
using Cluster.Tests.Locks;
using Cluster.Tests.Transactions;
using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime.Placement;

namespace Cluster.Tests.Messaging;

/// <summary>Silos that join a cluster take their share of a running client's work.</summary>
public sealed class SpreadTests
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task SiloJoins_TakesItsShareOfLockShards_AndHoldersKeepTheirLocks()
    {
        await using var cluster = new LockCluster();
        await cluster.InitializeAsync();
        var (holder, other) = (cluster.NewClient(), cluster.NewClient());
        var names = Enumerable.Range(0, 2000).Select(number => $"spread/{number}").DistinctBy(LockShards.Of).ToArray();
        var held = await Task.WhenAll(names.Select(name => holder.AcquireAsync(name, Token).AsTask()));
        Assert.Equal([32, 32], Loads());

        await cluster.Cluster.StartAdditionalSiloAsync();

        await Eventually.TrueAsync(() => Loads() is var loads && loads.Sum() == 64 && loads.Max() == 22, "the shards are spread evenly");
        foreach (var name in names)
            Assert.Null(await other.TryAcquireAsync(name, cancellationToken: Token));
        Assert.All(held, handle => Assert.True(handle.IsHeld));

        int[] Loads() => [.. cluster.Cluster.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<LockHost>().Shards)];
    }

    [LongestFact]
    public async Task SilosWithoutAGateway_GetTheirOperationsOverLinks_AndTheGrainsOfTheirRecords()
    {
        await using var cluster = new EmbeddedCluster();
        var silos = await Task.WhenAll(Enumerable.Range(0, 4).Select(number =>
            cluster.StartSiloAsync($"silo-{number}", settings: number == 0 ? null : new() { ["Orleans:Endpoints:GatewayPort"] = "0" })));
        var client = await cluster.StartClientAsync(settings: new() { ["Cluster:Registers:Timeout"] = "00:01:00" });
        await Eventually.TrueAsync(
            () => Get<RegisterConfigurations>(silos[0]).Latest?.Shards.All(shard => shard is { IsActive: true, Members.Count: 3 }) == true
                && Homes().CountBy(home => home).All(home => home.Value == RegisterShards.Count / 4),
            "each silo is the home of a quarter of the shards");
        var accounts = Enumerable.Range(0, 32).Select(number => client.Grains.GetGrain<IAccountGrain>($"spread/{number}")).ToArray();
        var registers = Enumerable.Range(0, 32).Select(number => client.Registers.Get<int>($"spread/{number}")).ToArray();
        var rounds = 0;

        await Eventually.TrueAsync(
            async () =>
            {
                await WorkAsync();
                return silos.Select(Get<Links>).All(
                    links => links.Received(LinkKind.RegisterOperations) > 0 && links.Received(LinkKind.ParticipantRequests) > 0);
            },
            "the client has a link to each silo");

        foreach (var account in accounts)
        {
            var silo = await client.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(account);
            Assert.Equal(
                Homes()[ParticipantDirector.ShardOf(account.GetGrainId().ToString())],
                silos.Select(Get<ILocalSiloDetails>).Single(details => details.SiloAddress.Equals(silo)).Name);
        }

        // A write whose link is lost is looked up at its silo, and at the gateway only once that silo is gone.
        var gateway = client.Grains.GetGrain<IRegisterGateway>(0);
        RegisterOpKey[] lost = [new(new RegisterOpId(Guid.NewGuid(), 1), "spread/0", default)];
        Assert.Equal("silo-3", (await gateway.CollectFromAsync("silo-3", lost)).Silo);
        var elsewhere = Enumerable.Range(0, 99).Select(number => $"other/{number}")
            .First(name => Homes()[RegisterShards.Of(name)] != "silo-3");
        await gateway.ExecuteAsync(
            [new() { Id = lost[0].Id, Name = elsewhere, Kind = RegisterOpKind.Write, Timeout = Patient.Timeout }]);
        var found = await gateway.CollectFromAsync("silo-3", [new(lost[0].Id, elsewhere, default)]);
        Assert.NotEqual(RegisterReplyKind.NotKnown, found.Replies[0].Kind);
        await cluster.StopAsync(silos[3]);
        await Eventually.TrueAsync(() => Get<ReplicaHosts>(silos[0]).Find("silo-3") is null, "the gateway knows that the silo has left");
        Assert.Equal("silo-0", (await gateway.CollectFromAsync("silo-3", lost)).Silo);
        await WorkAsync();
        foreach (var register in registers)
            Assert.Equal(rounds, (await register.ReadAsync(cancellationToken: Token)).Value);
        foreach (var account in accounts)
            Assert.Equal(rounds, await client.Transactions.ReadAsync(_ => account.BalanceAsync(), Patient, Token));

        string[] Homes() => Get<RegisterHomes>(silos[0]).All();

        async Task WorkAsync()
        {
            rounds++;
            await Task.WhenAll(registers.Select(register => register.WriteAsync(rounds, cancellationToken: Token).AsTask()));
            await Task.WhenAll(accounts.Select(account => client.Transactions.RunAsync(_ => account.AddAsync(1), Patient, Token)));
        }
    }

    [Theory]
    [InlineData(false, typeof(ParticipantPlacement))]
    [InlineData(true, typeof(RandomPlacement))]
    public async Task Placement_OfTransactionalGrains_YieldsToTheApplications(bool isChosen, Type expected)
    {
        await using var cluster = new EmbeddedCluster();
        using var silo = cluster.BuildSilo("silo", isChosen ? b => b.Services.AddSingleton<PlacementStrategy, RandomPlacement>() : null);
        var (types, strategies) = (Get<Orleans.Metadata.GrainTypeResolver>(silo), Get<PlacementStrategyResolver>(silo));

        Assert.IsType(expected, strategies.GetPlacementStrategy(types.GetGrainType(typeof(AccountGrain))));
        Assert.IsNotType<ParticipantPlacement>(strategies.GetPlacementStrategy(types.GetGrainType(typeof(LockingGrain))));
    }

    private static T Get<T>(IHost silo)
        where T : notnull => silo.Services.GetRequiredService<T>();
}
