using Cluster.Streams.Protocol;

namespace Cluster.Tests.Streams;

/// <summary>One silo has a busy input whose time is that of the epoch. The other, with another clock, has an idle input.</summary>
public sealed class WatermarkGateTests
{
    private const long Skew = 1000;
    private readonly WatermarkGate _gate = new();
    private Watermarks _watermarks = new(0, null);

    [Fact]
    public void Watermark_WhileAnIdleInputDoesNotRespond_StaysAtItsLastConfirmation() =>
        Assert.Equal<long>([0, 10, 10, 10, 20, 50], [End(10, 9), End(20, 19), End(30, 19), End(40, 19), End(50, 49), End(60, 59)]);

    [Fact]
    public void Watermark_WithConfirmationsThatTakeSeveralEpochs_Advances() =>
        Assert.Equal<long>([0, 0, 0, 30], [End(30, 5), End(40, 15), End(50, 25), End(60, 35)]);

    [Fact]
    public void Watermark_WhenAnInputHasGivenOlderEventsMeanwhile_FollowsThem() =>
        Assert.Equal<long>([0, 7], [End(10, 9), End(20, 19, active: 7)]);

    [Fact]
    public void Watermark_AfterAClockIsSetBack_Advances() =>
        Assert.Equal<long>([0, 0, 500], [End(500, 499), End(10, 9, active: 510), End(20, 19, active: 520)]);

    [Fact]
    public void Watermark_WithNoConfirmationToAwait_AppliesAtOnce() => Assert.Equal(10, End(10, null));

    private static EpochReport Report(long endedAt, SiloClock clock) =>
        new() { Run = 1, Epoch = 1, Parts = new Dictionary<string, PartPosition>(), Clock = clock, EndedAt = endedAt };

    private long End(long now, long? confirmedAt, long? active = null)
    {
        var idle = new SiloClock(false, null, 1) { ConfirmedAt = confirmedAt + Skew };
        _watermarks = _gate.Next(_watermarks, [Report(now, new(false, active ?? now, null)), Report(now + Skew, idle)]);
        return _watermarks.All;
    }
}
