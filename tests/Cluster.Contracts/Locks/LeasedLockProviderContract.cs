using System.Globalization;

namespace Cluster.Contracts.Locks;

/// <summary>The additional contract for providers whose locks have leases.</summary>
public abstract class LeasedLockProviderContract<TSetting>(TSetting setting, ITestOutputHelper output)
    : LockProviderContract<TSetting>(setting, output)
    where TSetting : LockProviderSetting
{
    [Fact]
    public async Task Holder_OnAMachineThatWasSuspendedForLongerThanItsLease_HasLostTheLock()
    {
        var clock = new SuspendableClock();
        var held = await (await OpenAsync(clock)).CreateLock(Name).AcquireAsync(MaxWait, Cancellation);

        clock.Suspend(TimeSpan.FromHours(1));

        Assert.False(held.IsHeld);
        await Eventually.TrueAsync(() => held.Lost.IsCancellationRequested, "the holder learns that its lock is lost");
        await using var next = await (await LockAsync()).AcquireAsync(MaxWait, Cancellation);
        Assert.True(next.FencingToken > held.FencingToken);
    }

    [Fact]
    public async Task Holder_StoppedForLongerThanItsLease_LosesTheLockAndLearnsSo()
    {
        SkipTest.OnWindows("Windows has no signal that pauses a process.");
        var mine = await LockAsync();
        using var holder = await Setting.HoldAsync(Name);
        var first = await holder.AcquireAsync();

        holder.Signal("STOP");
        await using var held = await mine.AcquireAsync(MaxWait, Cancellation);
        holder.Signal("CONT");

        await holder.ExpectAsync(string.Create(CultureInfo.InvariantCulture, $"lost {first}"));
        Assert.True(held.FencingToken > first);
        Assert.Equal("busy", await holder.TryAsync());
    }
}
