using Orleans.Configuration;
using Orleans.Hosting;

namespace Cluster;

internal static class SmallSilos
{
    /// <summary>
    /// Shrinks the silo's directory caches from 18 MB of references. Orleans forces full garbage collections whenever a silo starts, and
    /// each one pauses all tests while it scans the caches of every silo in the process.
    /// </summary>
    public static ISiloBuilder WithSmallCaches(this ISiloBuilder silo) =>
        silo.Configure<GrainDirectoryOptions>(directory => directory.CacheSize = 10_000);
}
