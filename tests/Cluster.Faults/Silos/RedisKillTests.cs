using Cluster.TestKit.Silos;
using StackExchange.Redis;

namespace Cluster.Faults.Silos;

public sealed class RedisKillTests
{
    [Fact]
    public async Task RedisKilled_SilosServeOnAndSaySo_AndRecoverWhenItIsBack()
    {
        await using var cluster = await NodeCluster.ShippedAsync();
        var redis = cluster.RequireServers().Redis;
        var nodes = await Task.WhenAll(cluster.StartAsync("silo-1"), cluster.StartAsync("silo-2"));
        var client = await cluster.ConnectAsync();
        await using var history = new CallHistory(() => client.Silos.ListAsync());

        await redis.KillAsync();

        foreach (var node in nodes)
        {
            await Eventually.TrueAsync(
                async () => await node.ReadHealthAsync() is { Status: "Degraded" } health
                    && health.Reasons.Contains("membership-store", StringComparison.Ordinal),
                $"{node.Name} says that its store is gone");
            Assert.Contains(
                "The membership store does not answer",
                await File.ReadAllTextAsync(node.LogFile, TestContext.Current.CancellationToken),
                StringComparison.Ordinal);
        }

        var down = history.Now;
        await Eventually.TrueAsync(() => history.AnsweredSince(down, caller: 0) >= 100, "calls are answered without Redis");

        await redis.StartAsync();

        foreach (var node in nodes)
        {
            await Eventually.TrueAsync(
                async () => await node.ReadHealthAsync() is { Status: "Healthy" }, $"{node.Name} says that its store is back");
        }

        await cluster.StartAsync("silo-3");
        await Eventually.TrueAsync(
            async () => (await client.Silos.ListAsync()).Count(silo => silo.State == "Active") == 3, "a silo can join again");
        Assert.Empty(history.Calls.Where(call => call.Failure is not null).Select(call => call.Failure!.ToString()));
    }

    [LongestFact]
    public async Task Redis_ThatLosesItsLastWrites_GetsThemBack_AndTheNextEvictionIsNoticed()
    {
        await using var cluster = await NodeCluster.ShippedAsync();
        await using var connection = await ConnectionMultiplexer.ConnectAsync(cluster.RequireServers().Redis.ConnectionString);
        await Task.WhenAll(StandingSilos.Names.Select(cluster.StartAsync));
        var client = await cluster.ConnectAsync(only: "silo-1");
        var (redis, table) = (connection.GetDatabase(), connection.GetServers()[0].Keys(pattern: "*/members/*").Single());
        var earlier = await redis.HashGetAllAsync(table);
        await cluster.Node("silo-3").StopAsync();
        await ListsAsync("silo-1", "silo-2");

        await redis.HashSetAsync(table, earlier);
        cluster.Node("silo-2").Kill();

        await ListsAsync("silo-1");
        Assert.Contains("The membership store has lost changes", cluster.Node("silo-1").Log, StringComparison.Ordinal);

        // Only silo-1 is active in the table.
        Assert.Single(await redis.HashValuesAsync(table), row => row.ToString().Contains("\"Status\":3", StringComparison.Ordinal));

        Task ListsAsync(params string[] names) =>
            Eventually.GivesAsync(() => client.Silos.ListAsync(), silos => silos.Select(silo => silo.Name).SequenceEqual(names));
    }

    [LongestFact]
    public async Task RedisRestartedEmpty_SilosEndAndMeetAgainInOneCluster()
    {
        await using var cluster = await NodeCluster.ShippedAsync();
        var redis = cluster.RequireServers().Redis;
        var nodes = await Task.WhenAll(cluster.StartAsync("silo-1"), cluster.StartAsync("silo-2"));

        await redis.RestartEmptyAsync();

        foreach (var node in nodes)
        {
            await Eventually.TrueAsync(() => node.HasExited, $"{node.Name}, which is no member any more, ends");
            Assert.NotEqual(0, node.ExitCode);
            node.Exit.Allow("The membership store has no row for this silo");
        }

        // Restart the silos, as a supervisor would.
        await Task.WhenAll(cluster.StartAsync("silo-1"), cluster.StartAsync("silo-2"));
        var client = await cluster.ConnectAsync();
        await Eventually.TrueAsync(
            async () => (await client.Silos.ListAsync()).Count(silo => silo.State == "Active") == 2, "both silos are in one cluster");
    }
}
