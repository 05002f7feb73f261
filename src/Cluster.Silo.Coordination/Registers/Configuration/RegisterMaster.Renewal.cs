using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Configuration;

internal sealed partial class RegisterMaster
{
    /// <summary>The names in <see cref="ClusterRegistersOptions.GivenUp"/>.</summary>
    public static string[] GivenUp(ClusterRegistersOptions options) =>
        options.GivenUp?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Asks the master to check the configurations now.</summary>
    public Task WakeFirstAsync()
    {
        Wake();
        return hosts.Names is [var first, ..] ? NotifyAsync(first, host => host.WakeAsync()) : Task.CompletedTask;
    }

    /// <summary>
    /// Compatibility(0.2.0): Whether this silo must act as a second master: its replicas need a new epoch, and the first silo's release
    /// cannot detect that.
    /// </summary>
    private async Task<bool> MustActAsMasterAsync(string first)
    {
        if (configurations.Latest is not { } map || replicas.Replicas.IsFull)
            return false;
        for (var shard = 0; shard < RegisterShards.Durable; shard++)
        {
            var configuration = map.Shards[shard];
            if ((await replicas.Replicas.GetEpochsAsync(shard)).Outdated >= configuration.Epoch
                && configuration.Members.Any(member => member.Name == hosts.Local))
            {
                return await AskAsync(first, host => host.DescribeAsync()) is { Outdated: null };
            }
        }

        return false;
    }
}
