using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Inputs.Pushed;
using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>Ensures that every running stream has a driver, and frees this silo's resources for forgotten streams.</summary>
internal sealed class StreamWatch(IGrainFactory grains, IClusterMembershipService membership, StreamServices services, EventKeeper keeper)
    : DriverWatch<string>(membership, services.Time)
{
    protected override async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken)
    {
        var names = await grains.GetGrain<IStreamIndexGrain>(0).ListAsync(cancellationToken);
        services.KeepOnly(names);
        foreach (var logs in keeper.Logs().GroupBy(log => log.Split('/')[0]))
        {
            // Read the storage instead of asking the grain, because a stale response would delete acknowledged events.
            var stored = await new StreamStorage(
                grains.GetGrain<IStreamGrain>(logs.Key).GetGrainId(), services.Storage, services.Time, services.Logger)
                .ReadAsync();
            var inboxes = stored?.Plan.Of(PieceKind.Source).Select(stored.Plan.InboxOf) ?? [];
            foreach (var log in logs.Where(log => !inboxes.Contains(PushedEvent.Parts(log).Name)))
                keeper.Forget(log, long.MaxValue);
        }

        return names;
    }

    protected override Task CallAsync(string name, CancellationToken cancellationToken) =>
        grains.GetGrain<IStreamGrain>(name).GetStatusAsync(cancellationToken);

    protected override void ListFailed(Exception exception) => services.Logger.WatchFailed(exception);

    protected override void CallFailed(Exception exception, string name) => services.Logger.ResumeFailed(exception, name);
}
