using System.Runtime.CompilerServices;
using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Pairs;
using Cluster.Tests.Data;
using Microsoft.Extensions.Options;

namespace Cluster.Tests.Compute;

/// <summary>The heap is so large that only the sizes that a test gives count.</summary>
public sealed class MemoryWatchTests
{
    private const long TiB = 1L << 40;
    private readonly MemoryWatch _watch = new("silo-1", new MemoryShares(64 * TiB, 48 * TiB));

    [Fact]
    public void Heap_AboveTheCeiling_FailsOnlyTheLargestWork()
    {
        using var small = _watch.Watch("stream small", "Keep less", () => 4 * TiB);
        using var large = _watch.Watch("stream large", "Keep less", () => 20 * TiB);

        _watch.Judge(32 * TiB);
        Assert.Null(large.Error);
        _watch.Judge(33 * TiB);

        Assert.StartsWith("The stream large ran out of memory on silo-1. It had taken about 20,971,520 MiB", large.Error);
        Assert.EndsWith("Keep less, or give each silo more memory.", large.Error);
        Assert.Null(small.Error);
    }

    [Fact]
    public void Heap_ThatOtherThingsHaveFilled_SparesSmallWork()
    {
        using var small = _watch.Watch("stream small", "Keep less", () => TiB);

        _watch.Judge(47 * TiB);

        Assert.Null(small.Error);
    }

    [Fact]
    public async Task Work_ThatGrewTheHeap_IsStopped_AndNotTheStreamBesideIt()
    {
        using var stop = new CancellationTokenSource();
        using var stream = _watch.Watch("stream steady", "Keep less", () => 4 * TiB);
        var training = _watch.RunAsync(
            "training", "Use fewer rows", () => new TaskCompletionSource<int>().Task.WaitAsync(stop.Token), stop.CancelAsync);

        _watch.Judge(33 * TiB);

        Assert.StartsWith("The training ran out of memory", (await Assert.ThrowsAsync<MemoryExceededException>(() => training)).Message);
        Assert.Null(stream.Error);
    }

    [Theory]
    [InlineData(8)]
    [InlineData(400)]
    [InlineData(5000)]
    public void MapTable_WithKeysOfAnyLength_IsFlushedAtItsLimit(int length)
    {
        const int Limit = 1 << 20;
        var (table, key) = (new KeyTable(), new byte[length]);
        var combiner = new Combiner(table, new MaxReducer(), Limit, flush: _ => { });

        for (var number = 0; number < 2 * Limit / length; number++)
        {
            BitConverter.TryWriteBytes(key, number);
            combiner.Emit(key, 1);
            Assert.True(table.Bytes <= Limit);
        }
    }

    [Fact]
    public async Task WorkerThread_ThatIsIdle_KeepsNothingOfItsLastStep()
    {
        using var workers = new WorkerSet(Options.Create(new ClusterDataOptions { Workers = 1 }));

        await AssertCollectedAsync(RunStep(workers));
    }

    [Fact]
    public async Task KeyTable_InThePool_CanBeCollected()
    {
        var pool = new KeyTablePool();

        await AssertCollectedAsync(ReturnTable(pool));

        Assert.Equal(0, pool.Rent().Count);
    }

    private static Task AssertCollectedAsync(WeakReference weak) => Eventually.TrueAsync(
        () =>
        {
            GC.Collect();
            return !weak.IsAlive;
        },
        "it is collected");

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference RunStep(WorkerSet workers)
    {
        var output = new byte[1];
        _ = workers.RunAsync(() => output, CancellationToken.None);
        return new(output);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference ReturnTable(KeyTablePool pool)
    {
        var table = pool.Rent();
        pool.Return(table, entries: 0);
        Assert.Same(table, pool.Rent());
        pool.Return(table, entries: 0);
        return new(table);
    }
}
