namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Forces a garbage collection when the registers or the heap have changed substantially and the process is idle. Only allocations trigger
/// the collector, so an idle silo would otherwise never release the memory of expired registers or of ended data work.
/// </summary>
internal sealed class MemoryReturn(RegisterSpace space, BackgroundClock clock, TimeProvider time, IFatalErrorHandler fatal)
    : SiloLoop(fatal)
{
    private const long MinBytesToCollect = 32 << 20;

    /// <summary>A process that allocates less than this between two checks counts as idle.</summary>
    private const long IdleAllocationBytes = 8 << 20;

    /// <summary>Compacting stops every call, for a time that grows with the live objects. A larger heap is only swept.</summary>
    private const long MaxCompacted = 128 << 20;

    private static readonly TimeSpan SweepPollInterval = TimeSpan.FromMilliseconds(200);

    protected override async Task RunAsync(CancellationToken stopping)
    {
        var (size, changed, kept) = (0L, 0L, 0L);
        while (true)
        {
            var allocated = GC.GetTotalAllocatedBytes();
            await clock.WaitAsync(Schedule.MemoryReturn, stopping);
            var now = space.Bytes;
            (size, changed) = (now, changed + Math.Abs(now - size));
            var hasGrown = GC.GetGCMemoryInfo().TotalCommittedBytes - kept > MemoryShares.Current.Data;
            var isDue = hasGrown || changed >= MinBytesToCollect;
            if (!isDue || GC.GetTotalAllocatedBytes() - allocated > IdleAllocationBytes)
                continue;
            changed = 0;
            await SweepAsync(stopping);
            if (GC.GetTotalMemory(forceFullCollection: false) < MaxCompacted)
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            kept = GC.GetGCMemoryInfo().TotalCommittedBytes;
        }
    }

    private static long LastFullCollection() =>
        Math.Max(GC.GetGCMemoryInfo(GCKind.Background).Index, GC.GetGCMemoryInfo(GCKind.FullBlocking).Index);

    private async Task SweepAsync(CancellationToken stopping)
    {
        var before = LastFullCollection();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        while (LastFullCollection() == before)
            await Task.Delay(SweepPollInterval, time, stopping);
    }
}
