using Cluster.Locks;
using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

public sealed partial class RabbitMqLockTests(RabbitMqLockTests.Provider setting, ITestOutputHelper output)
    : LeasedLockProviderContract<RabbitMqLockTests.Provider>(setting, output)
{
    [LongestFact]
    public async Task Broker_KilledAndStartedAgain_TakesTheLockFromItsHolder_AndRemembersTheToken()
    {
        var mine = await LockAsync();
        await (await mine.AcquireAsync(MaxWait, Cancellation)).DisposeAsync();
        await Setting.Broker.SaveQueuesAsync();
        var held = await mine.AcquireAsync(MaxWait, Cancellation);

        await Setting.Broker.KillAsync();
        await Eventually.TrueAsync(() => held.Lost.IsCancellationRequested, "the holder learns that its lock is lost");
        Assert.False(held.IsHeld);
        await Assert.ThrowsAsync<ClusterUnreachableException>(async () => await mine.TryAcquireAsync(TimeSpan.Zero, Cancellation));
        var waiting = mine.AcquireAsync(MaxWait + RabbitMqServer.StartTimeout, Cancellation).AsTask();
        await Setting.Broker.StartAsync();

        await using var next = await waiting;
        if (next.FencingToken <= held.FencingToken)
        {
            Assert.Fail(
                $"The token {next.FencingToken} came after {held.FencingToken}. "
                + $"The broker's log says which queues and messages it recovered:\n{await Setting.Broker.LogAsync()}");
        }
    }

    public class Provider : LockProviderSetting
    {
        private RabbitMqServer? _broker;

        public override bool HasLease => true;

        internal RabbitMqServer Broker => _broker!;

        protected virtual RabbitMqLocksOptions Options => new();

        protected override IReadOnlyList<string> Arguments =>
            ["--provider", "rabbitmq", "--at", _broker!.Address.AbsoluteUri, "--replicated", $"{Options.Replicated}"];

        public override async ValueTask InitializeAsync()
        {
            _broker = await RabbitMqServer.TryStartAsync();
            WhyNot = _broker is null ? RabbitMqServer.WhyNot : null;
        }

        public override ValueTask<IFencedLockProvider> OpenAsync(TimeProvider? time = null) =>
            new(new RabbitMqLocks(_broker!.Address, Options, time));

        public override async ValueTask DisposeAsync()
        {
            if (_broker is not null)
                await _broker.DisposeAsync();
            await base.DisposeAsync();
            GC.SuppressFinalize(this);
        }
    }
}
