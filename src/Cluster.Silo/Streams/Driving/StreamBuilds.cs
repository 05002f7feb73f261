using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Driving;

/// <summary>All streams that are not forgotten: a stopped one needs its code for its views and for pushed events.</summary>
internal sealed class StreamBuilds(IGrainFactory grains, StreamServices services) : IBuildUsers
{
    public async Task<string?[]> ListAssembliesAsync(CancellationToken cancellationToken)
    {
        var names = await grains.GetGrain<IStreamIndexGrain>(0).ListAsync(cancellationToken);
        return await Task.WhenAll(names.Select(async name =>
        {
            // The storage decides, not the grain: a stale activation would name an earlier build.
            var storage = new StreamStorage(
                grains.GetGrain<IStreamGrain>(name).GetGrainId(), services.Storage, services.Time, services.Logger);
            return (await storage.ReadAsync())?.Plan.Assembly;
        }));
    }
}
