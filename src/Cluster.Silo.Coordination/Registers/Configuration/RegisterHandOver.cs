using Cluster.Registers.Protocol;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>The process of a test cluster belongs to the test runner, so a silo must not set its exit code.</summary>
internal sealed record SiloProcessUse(bool IsShared);

/// <summary>Hands this silo's replicas over to other silos on request, and during shutdown unless all silos are stopping.</summary>
internal sealed class RegisterHandOver(
    ReplicaHosts hosts,
    RegisterConfigurations configurations,
    RegisterMaster master,
    IOptions<ClusterRegistersOptions> options,
    SiloProcessUse process,
    TimeProvider time,
    ILogger<RegisterHandOver> logger) : ILifecycleParticipant<ISiloLifecycle>, IHandOver
{
    /// <summary>EX_UNAVAILABLE from sysexits.h: the silo has stopped, but the cluster still needs its disk.</summary>
    public const int IncompleteExitCode = 69;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    // The last stage is stopped first, while the silo is still a full member.
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(RegisterHandOver), ServiceLifecycleStage.Last, _ => Task.CompletedTask, HandOverAsync);

    public async Task<int> LeaveAsync()
    {
        if (!await IsAnySiloStayingAsync())
            throw new ClusterException($"{hosts.Local} cannot leave, because no other silo stays to take its replicas. Add one first.");

        master.IsLeaving = true;
        master.Wake();
        return configurations.Latest is null ? RegisterShards.Count : Held();
    }

    private async Task HandOverAsync(CancellationToken cancellationToken)
    {
        master.IsLeaving = true;
        var began = time.GetTimestamp();
        while (Held() is var held and > 0)
        {
            if (cancellationToken.IsCancellationRequested || time.GetElapsedTime(began) >= options.Value.HandOverTimeout)
            {
                logger.LeavesBehind(hosts.Local, held);
                var wasAsked = !process.IsShared && options.Value.HandOverTimeout > TimeSpan.Zero;
                if (wasAsked && Environment.ExitCode == 0)
                    Environment.ExitCode = IncompleteExitCode;
                return;
            }

            if (!await IsAnySiloStayingAsync())
                return;
            await Task.Delay(PollInterval, time, CancellationToken.None);
        }
    }

    private int Held() => configurations.Latest?.Shards.Count(configuration =>
        configuration.Members.Any(member => member.Name == hosts.Local)
            || (!configuration.IsActive && configuration.Sources.Any(member => member.Name == hosts.Local)))
            ?? 0;

    private async Task<bool> IsAnySiloStayingAsync() =>
        (await Task.WhenAll(hosts.Names.Where(name => name != hosts.Local).Select(MayStayAsync))).Contains(true);

    /// <summary>Whether a silo may be staying. One that fails to respond counts, since it may still take over.</summary>
    private async Task<bool> MayStayAsync(string name)
    {
        try
        {
            if (hosts.Find(name) is not { } host)
                return false;
            await host.WakeAsync();
            return await host.DescribeAsync() is { IsLeaving: false };
        }
        catch (Exception failure)
        {
            logger.NotTold(failure, name);
            return true;
        }
    }
}
