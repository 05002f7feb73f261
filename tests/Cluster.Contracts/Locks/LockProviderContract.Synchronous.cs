using Medallion.Threading;

namespace Cluster.Contracts.Locks;

/// <summary>The guarantees of every provider for synchronous callers.</summary>
public abstract partial class LockProviderContract<TSetting>
{
    [Fact]
    public async Task SynchronousCalls_OnAThreadWithAContext_End()
    {
        var (mine, other) = (await LockAsync(), await LockAsync());
        var thread = new OneThread();

        await thread.RunAsync(async () =>
        {
            // Work that an asynchronous call started on this thread must not depend on the thread either.
            var first = await mine.AcquireAsync(MaxWait, Cancellation);
            Assert.Null(((IDistributedLock)other).TryAcquire(cancellationToken: Cancellation));
            first.Dispose();

            using (((IDistributedLock)other).Acquire(MaxWait, Cancellation))
                Assert.Null(((IDistributedLock)mine).TryAcquire(AWhile, Cancellation));
            using var last = ((IDistributedLock)mine).TryAcquire(MaxWait, Cancellation);
            Assert.NotNull(last);
        }).WaitAsync(MaxWait, Cancellation);
    }

    [Fact]
    public async Task SynchronousAcquire_OnAThreadWithAContext_WaitsForWhoHoldsTheLock()
    {
        var (mine, other) = (await LockAsync(), await LockAsync());
        var thread = new OneThread();
        var held = await other.AcquireAsync(MaxWait, Cancellation);
        var waiting = thread.RunAsync(() =>
        {
            ((IDistributedLock)mine).Acquire(MaxWait, Cancellation).Dispose();
            return Task.CompletedTask;
        });
        await Task.Delay(AWhile, Cancellation);
        Assert.False(waiting.IsCompleted);

        await held.DisposeAsync();

        await waiting.WaitAsync(MaxWait, Cancellation);
    }

    [Fact]
    public async Task SynchronousAcquire_ByMoreCallersThanThePoolHasThreads_ServesThemAll()
    {
        var mine = (IDistributedLock)await LockAsync();

        await Task.WhenAll(Enumerable.Range(0, 4 * Environment.ProcessorCount).Select(_ => Task.Run(() =>
        {
            using var held = mine.Acquire(MaxWait, Cancellation);
            Thread.Sleep(1);
        }))).WaitAsync(MaxWait, Cancellation);
    }
}
