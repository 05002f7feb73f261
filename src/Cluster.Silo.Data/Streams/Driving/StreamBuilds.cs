using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Driving;

/// <summary>Lists the builds that streams use. A stopped stream still needs its code for views and pushed events.</summary>
internal sealed class StreamBuilds(IGrainFactory grains, StreamServices services) : IBuildUsers
{
    public async Task<string?[]> ListAssembliesAsync(CancellationToken cancellationToken)
    {
        var names = await grains.GetGrain<IStreamIndexGrain>(0).ListAsync(cancellationToken);
        return await Task.WhenAll(names.Select(async name =>
        {
            // Read the storage instead of asking the grain, because a stale activation would report an earlier build.
            var storage = new StreamStorage(
                grains.GetGrain<IStreamGrain>(name).GetGrainId(), services.Storage, services.Time, services.Logger);
            return (await storage.ReadAsync())?.Plan.Assembly;
        }));
    }
}
