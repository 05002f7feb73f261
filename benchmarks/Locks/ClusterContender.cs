using System.Diagnostics;
using Cluster.Locks;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Locks;

/// <summary>Cluster's locks, acquired by a client from separate silo processes.</summary>
internal sealed class ClusterContender(string name, ClusterLocks locks, SiloProcesses silos) : ILockContender
{
    public string Name => name;

    public TimeSpan? ServerTime
    {
        get
        {
            var time = TimeSpan.Zero;
            foreach (var silo in silos.Silos)
            {
                using var process = Process.GetProcessById(silo.Id);
                time += process.TotalProcessorTime;
            }

            return time;
        }
    }

    public async ValueTask<IAsyncDisposable> AcquireAsync(int caller, string name) => await locks.AcquireAsync(name);
}
