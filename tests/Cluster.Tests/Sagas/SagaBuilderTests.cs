using Cluster.Sagas;
using Cluster.Silo.Sagas.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sagas;

/// <summary>An invalid wait step fails silo startup.</summary>
public sealed class SagaBuilderTests
{
    [Fact]
    public void Wait_ThatCannotWork_IsRefusedWithItsName()
    {
        Refuses("cannot wait for", saga => saga.Delay("wait", Timeout.InfiniteTimeSpan));
        Refuses("cannot wait for", saga => saga.WaitForSignal("wait", TimeSpan.MaxValue));
        Refuses("two steps named", saga => saga.Delay("wait", TimeSpan.Zero).WaitForSignal("wait", TimeSpan.Zero));
        Refuses("Give it timedOut", saga => saga.Pivot("pivot", ScriptedSaga.Run).WaitForSignal("wait", TimeSpan.FromDays(1)));

        static void Refuses(string error, Action<SagaBuilder<Play>> define)
        {
            var message = Assert.Throws<ArgumentException>(() => define(new SagaBuilder<Play>("test", 1))).Message;
            Assert.All([error, "'wait'"], text => Assert.Contains(text, message, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Parallel_WithAnAsyncFunction_IsRefused() => Assert.Contains(
        "cannot be async",
        Assert.Throws<ArgumentException>(() => new SagaBuilder<Play>("test", 1).Parallel(async _ => await Task.Yield())).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(typeof(ParentSaga), "has the child 'waiting' with a state of type Waits")]
    [InlineData(typeof(EndlessSaga), "is its own descendant")]
    public void Child_ThatCannotRun_FailsTheStart(Type saga, string error)
    {
        using var services = new ServiceCollection().BuildServiceProvider();

        var refusal = Assert.Throws<ClusterException>(() => new SagaCatalog([new SagaRegistration(saga)], services));

        Assert.Contains(error, refusal.Message, StringComparison.Ordinal);
    }

    private sealed class EndlessSaga : Saga<Play>
    {
        protected override void Define(SagaBuilder<Play> saga) => saga.Child("again", Name, play => play);
    }
}
