using Orleans.Concurrency;

namespace Cluster.Tests.Architecture;

public sealed class GrainTests
{
    /// <summary>A client repeats a slow call every second. In a queue, the repetitions would make later calls time out.</summary>
    [Fact]
    public void StatelessWorker_ServesItsCallsSideBySide()
    {
        var workers = SiloAssemblies.WithClient.SelectMany(assembly => assembly.GetTypes())
            .Where(type => type.IsDefined(typeof(StatelessWorkerAttribute), inherit: false)).ToList();

        Assert.NotEmpty(workers);
        Assert.DoesNotContain(workers, type => !type.IsDefined(typeof(ReentrantAttribute), inherit: false));
    }
}
