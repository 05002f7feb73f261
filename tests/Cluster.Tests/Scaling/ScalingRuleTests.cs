using Cluster.Membership;
using Cluster.Silo.Scaling;

namespace Cluster.Tests.Scaling;

public sealed class ScalingRuleTests
{
    private static readonly SiloLoad Idle = new(5, 20, TimeSpan.Zero, true);
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Silos_WhoseProcessorsAreBusyForHalfAMinute_AreToBeOneMore()
    {
        var rule = Rule();
        var busy = Idle with { CpuPercent = 85 };

        Assert.Equal(3, Run(rule, TimeSpan.FromSeconds(25), busy, busy, busy).WantedSilos);
        var advice = Run(rule, TimeSpan.FromSeconds(10), busy, busy, busy);
        Assert.Equal((4, 3), (advice.WantedSilos, advice.ActiveSilos));
        Assert.Contains("Processors are 85 % busy", advice.Reason, StringComparison.Ordinal);

        // The rule requests no more silos until the new one has joined and had time to take load.
        Assert.Equal(4, Run(rule, TimeSpan.FromMinutes(1), busy, busy, busy).WantedSilos);
        Assert.Equal(4, Run(rule, TimeSpan.FromSeconds(25), busy, busy, busy, busy).WantedSilos);
        Assert.Equal(5, Run(rule, TimeSpan.FromSeconds(10), busy, busy, busy, busy).WantedSilos);
    }

    [Fact]
    public void Silos_WithFullMemoryOrWaitingTasks_AreToBeOneMore()
    {
        Assert.Contains("Memory is 90 % full", Reason(Idle with { MemoryPercent = 90 }), StringComparison.Ordinal);
        Assert.Contains("wait 20 s for a worker", Reason(Idle with { TaskWait = TimeSpan.FromSeconds(20) }), StringComparison.Ordinal);

        string Reason(SiloLoad load)
        {
            var advice = Run(Rule(), TimeSpan.FromSeconds(31), load, load, load);
            Assert.Equal(4, advice.WantedSilos);
            return advice.Reason;
        }
    }

    [Fact]
    public void Silos_OfWhichOneIsSuperfluousForTenMinutes_AreToBeOneFewer_ButNeverFewerThanReplicas()
    {
        var rule = Rule();

        Assert.Equal(5, Run(rule, TimeSpan.FromMinutes(9.5), Idle, Idle, Idle, Idle, Idle).WantedSilos);
        Assert.Equal(4, Run(rule, TimeSpan.FromMinutes(1), Idle, Idle, Idle, Idle, Idle).WantedSilos);
        Assert.Equal(3, Run(rule, TimeSpan.FromMinutes(11), Idle, Idle, Idle, Idle).WantedSilos);
        Assert.Equal(3, Run(rule, TimeSpan.FromHours(1), Idle, Idle, Idle).WantedSilos);
    }

    [Fact]
    public void Silos_ThatAreNotSettledOrWouldBeOverloadedWithOneFewer_StayAsManyAsTheyAre()
    {
        var unsettled = Idle with { IsSettled = false };
        var working = Idle with { CpuPercent = 60 };

        Assert.Equal(4, Run(Rule(), TimeSpan.FromHours(1), Idle, Idle, Idle, unsettled).WantedSilos);
        Assert.Equal(4, Run(Rule(), TimeSpan.FromHours(1), Idle, Idle, Idle, null).WantedSilos);
        Assert.Equal(4, Run(Rule(), TimeSpan.FromHours(1), working, working, working, working).WantedSilos);
    }

    [Fact]
    public void ASiloThatDied_IsStillWanted()
    {
        var rule = Rule();
        Run(rule, TimeSpan.FromMinutes(1), Idle, Idle, Idle, Idle, Idle);

        var advice = Run(rule, TimeSpan.FromMinutes(1), Idle, Idle, Idle, Idle);

        Assert.Equal((5, 4), (advice.WantedSilos, advice.ActiveSilos));
        Assert.Equal(5, new ScalingRule(rule.Wanted, 3, _now).Evaluate(_now, [Idle, Idle, Idle, Idle]).WantedSilos);
        Assert.Equal(4, Run(rule, TimeSpan.FromMinutes(10), Idle, Idle, Idle, Idle).WantedSilos);
    }

    private ScalingRule Rule() => new(0, 3, _now);

    private ScalingAdvice Run(ScalingRule rule, TimeSpan duration, params SiloLoad?[] silos)
    {
        ScalingAdvice? advice = null;
        for (var end = _now + duration; _now < end; _now += TimeSpan.FromSeconds(5))
            advice = rule.Evaluate(_now, silos);
        return advice!;
    }
}
