using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>A wait that cannot work fails the silo's start.</summary>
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
}
