using Cluster.Locks;
using Medallion.Threading;

namespace Cluster.Tests.Locks;

/// <summary>A user's grain that acquires locks.</summary>
[Alias("Cluster.Tests.ILockingGrain")]
internal interface ILockingGrain : IGrainWithStringKey
{
    [Alias("Count")]
    Task<int> CountAsync();

    [Alias("TakeTwice")]
    Task TakeTwiceAsync();
}

internal sealed class LockingGrain(ClusterClient cluster) : Grain, ILockingGrain
{
    public static int Inside { get; set; }

    public static int Total { get; set; }

    public async Task<int> CountAsync()
    {
        using var owner = LockOwner.Begin(this.GetPrimaryKeyString());
        await using var held = await cluster.Locks.AcquireAsync("grains");
        Assert.Equal(1, ++Inside);
        await Task.Yield();
        Inside--;
        return ++Total;
    }

    public Task TakeTwiceAsync()
    {
        using var owner = LockOwner.Begin(this.GetPrimaryKeyString());
        IDistributedLock named = cluster.Locks.Lock("grains/twice");
        using var held = named.Acquire();
        using var again = named.Acquire();
        return Task.CompletedTask;
    }
}
