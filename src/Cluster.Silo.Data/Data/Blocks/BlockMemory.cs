using Microsoft.Extensions.Options;

namespace Cluster.Silo.Data.Blocks;

/// <summary>The shared memory budget of a silo's blocks. Thread-safe.</summary>
internal sealed class BlockMemory(IOptions<ClusterDataOptions> options)
{
    private static readonly long MaxGarbage = Math.Min(192 << 20, MemoryShares.Current.Data / 3);
    private readonly long _limit = options.Value.MemoryBytes;
    private long _used;
    private long _leastHeap;

    public long Used => Interlocked.Read(ref _used);

    public bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref _used, bytes) <= _limit)
            return true;

        Interlocked.Add(ref _used, -bytes);
        return false;
    }

    /// <summary>
    /// Starts a background garbage collection if block usage is high and the heap has grown. The GC would otherwise let dead blocks grow to
    /// several times the size of the live ones.
    /// </summary>
    public void LimitGarbage()
    {
        if (Used < MaxGarbage)
            return;

        var (heap, least) = (GC.GetTotalMemory(forceFullCollection: false), Interlocked.Read(ref _leastHeap));
        if ((heap < least || heap > least + MaxGarbage) && Interlocked.CompareExchange(ref _leastHeap, heap, least) == least
            && heap > least)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }
    }

    public void Release(long bytes) => Interlocked.Add(ref _used, -bytes);
}
