using Cluster.Silo.Registers.Configuration;
using Cluster.Tests.Backup;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Membership;

public sealed class LeaveTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Silos_ThatHaveLeft_AreNotNeeded_AndTheLastCannotLeave()
    {
        await using var cluster = await RestartingCluster.StartAsync(3, new() { ["Cluster:Registers:HandOverTimeout"] = "00:00:00" });
        var values = Enumerable.Range(0, 300).ToDictionary(number => $"kept/{number}");
        await cluster.Client.Registers.WriteManyAsync(values, cancellationToken: Token);

        await Task.WhenAll(
            cluster.Client.Silos.LeaveAsync("silo-1", Token),
            cluster.Silos["silo-3"].Services.GetRequiredService<ClusterClient>().Silos.LeaveAsync("silo-3", Token));
        await cluster.StopAsync("silo-1", "silo-3");

        var last = cluster.Silos["silo-2"].Services;
        var client = last.GetRequiredService<ClusterClient>();
        var read = await client.Registers.ReadManyAsync<int>(values.Keys, cancellationToken: Token);
        Assert.Equal(values, read.ToDictionary(register => register.Key, register => register.Value.Value));
        Assert.Equal(["silo-2"], last.GetRequiredService<RegisterConfigurations>().Latest!.NeededNames);
        var refused = await Assert.ThrowsAsync<ClusterException>(() => client.Silos.LeaveAsync("silo-2", Token));
        Assert.Contains("no other silo stays", refused.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => client.Silos.LeaveAsync("silo-1", Token));
    }
}
