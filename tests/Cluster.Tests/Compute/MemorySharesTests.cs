namespace Cluster.Tests.Compute;

public sealed class MemorySharesTests
{
    private const long MiB = 1 << 20, GiB = 1 << 30;

    [Theory]
    [InlineData(2048L, 768, true, 2048)]
    [InlineData(null, 768, true, 1024)]
    [InlineData(null, 768, false, 768)]
    public void Limit_IsTheContainers_OrFollowsFromTheHeap(long? container, long heap, bool isHeapLimited, long expected) =>
        Assert.Equal(expected * MiB, MemoryShares.Of(container * MiB, heap * MiB, isHeapLimited).Limit);

    [Theory]
    [InlineData(1, 2)]
    [InlineData(1, 16)]
    [InlineData(2, 2)]
    [InlineData(2, 64)]
    public void Defaults_OfASmallSilo_FitTheirQuarters(int gibibytes, int workers)
    {
        var silo = MemoryShares.Of(gibibytes * GiB, gibibytes * GiB / 4 * 3, isHeapLimited: true);
        var worker = silo with { Heap = silo.WorkerHeap, IsWorker = true };

        Assert.InRange(silo.TaskOutputs + (workers * silo.Table(workers)), 1, silo.Limit / 4);
        Assert.InRange(silo.Queries * silo.Query, 1, silo.Limit / 4);
        Assert.InRange(worker.TaskOutputs + (workers * worker.Table(workers)), 1, worker.Heap / 2);
        Assert.InRange(worker.Heap + (2 * 100 * MiB), 1, silo.CodeWorkers);
        Assert.InRange(silo.Registers, 1, silo.Ceiling - silo.TaskOutputs);
    }

    [Fact]
    public void Defaults_OfALargeMachine_AreNotLowered()
    {
        var silo = MemoryShares.Of(null, 64 * GiB, isHeapLimited: false);

        Assert.Equal((GiB, 256 * MiB, 256 * MiB, 64 * MiB), (silo.TaskOutputs, silo.Table(32), silo.Buffer, silo.Epoch));
        Assert.Equal((4, 4 * GiB, 8 * GiB), (silo.Queries, silo.Query, silo.Training));
    }
}
