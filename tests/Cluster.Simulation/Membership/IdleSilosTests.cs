using System.Net;
using System.Reflection;
using Cluster.Silo;
using Cluster.Silo.Membership;
using Orleans.Runtime;

namespace Cluster.Simulation.Membership;

/// <summary>Runs the classes that choose a silo's idle messages, in clusters of several sizes and on a simulated clock.</summary>
public sealed class IdleSilosTests
{
    private readonly SteppedTime _time = new();

    public static TheoryData<int> Sizes => [3, 4, 9, 25, 125];

    [LongTheory]
    [MemberData(nameof(Sizes))]
    public void Pings_OfCalmSilos_AreTwoARound_AndReachEveryPeer(int count)
    {
        var silos = Addresses(count);
        var rounds = count - 2;

        var pings = (
            from silo in silos
            let view = View(silos, silo)
            from round in Enumerable.Range(silo.Generation, rounds)
            from ping in PingRound.Choose(silo, view, round)
            select (From: silo, To: ping.Silo)).ToList();

        Assert.All(pings.CountBy(ping => ping.From).Concat(pings.CountBy(ping => ping.To)), silo => Assert.Equal(2 * rounds, silo.Value));
        Assert.Equal(count * (count - 1), pings.Distinct().Count());
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public void Partition_OfAnyShape_IsNoticedInOneRound_AndThenAllPeersArePinged(int count)
    {
        var (silos, random) = (Addresses(count), new Random(count));
        for (var run = 0; run < 30; run++)
        {
            random.Shuffle(silos);
            var cut = run % 2 == 0 ? count - 1 : random.Next(1, count);
            var (side, lost) = (silos[..cut], silos[cut..]);

            var late = side.SelectMany(silo => PingRound.Choose(silo, View(silos, silo), random.Next())
                .Where(ping => lost.Contains(ping.Silo)).Select(ping => (From: silo, To: ping.Silo, ping.Warns))).ToList();

            foreach (var silo in side)
            {
                var suspect = late.Find(ping => ping.Warns || ping.From.Equals(silo)).To;
                Assert.Equal(count - 1, PingRound.Choose(silo, View(silos, silo, suspect), run).Count());
            }
        }
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public void LoadReports_OfAQuietSilo_AreOneASecond_UntilSomethingChanges(int count)
    {
        var clock = QuietClock(count);
        var (reports, peers) = (new LoadReports(clock), Enumerable.Range(0, count - 1).ToList());
        var load = new LoadReports.Report(default, 50, 1, 30, false);

        Assert.Equal(peers, Send(load));
        Assert.Equal(peers, peers.Select(_ => Assert.Single(Send(load))).Order());
        Assert.Equal(peers, Send(load with { Activations = 51 }));
        Assert.Single(Send(load with { CpuPercent = 4 }));
        Assert.Equal(peers, Send(load with { CpuPercent = 7 }));
        Assert.Equal(peers, Send(load with { MemoryPercent = 40 }));
        Assert.Equal(peers, Send(load with { IsOverloaded = true }));
        clock.Alert();
        Assert.Equal(peers, Send(load));

        List<int> Send(LoadReports.Report report)
        {
            load = report with { At = report.At.AddSeconds(1) };
            return peers.FindAll(_ => reports.ShouldSend(load));
        }
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public void Polls_OfAQuietSilo_DoNotGrowWithTheCluster(int count)
    {
        var clock = QuietClock(count);

        var messages = count * (RunsPerMinute(clock, Schedule.AllVotes) + RunsPerMinute(clock, Schedule.RegisterMap));
        var reads = new[] { Schedule.RegisterMap, Schedule.LockStores, Schedule.RestoreOrders }.Sum(work => RunsPerMinute(clock, work));

        Assert.InRange(messages, 35, 45);
        Assert.InRange(reads, 6, 17);
    }

    [Fact]
    public void Alert_OfAQuietSilo_WakesItsLoopsOnce_AndRestoresTheShortIntervals()
    {
        var (clock, wakeUps) = (QuietClock(125), 0);
        clock.Alerted += () => wakeUps++;

        clock.Alert();
        clock.Alert();

        Assert.Equal(1, wakeUps);
        Assert.Equal(Schedule.RegisterMap.Interval, clock.IntervalOf(Schedule.RegisterMap));
    }

    [Fact]
    public void Schedules_OfOneSilo_ShareTwoTimersASecond()
    {
        var (clock, timers) = (QuietClock(3), new HashSet<Task>());
        var all = typeof(Schedule).GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => (Schedule)field.GetValue(null)!);

        for (var end = _time.Now + TimeSpan.FromSeconds(10); _time.Now < end; _time.Now += TimeSpan.FromMilliseconds(37))
            timers.UnionWith(all.Select(work => clock.NextTick(work.Interval)));

        Assert.InRange(timers.Count, 20, 25);
    }

    private static SiloAddress[] Addresses(int count) =>
        [.. Enumerable.Range(1, count).Select(number => SiloAddress.New(IPAddress.Loopback, number, 1 + (number * 7 % 11)))];

    private static PeerView View(SiloAddress[] silos, SiloAddress local, SiloAddress? late = null) => new(
        "local",
        [
            .. silos.Where(silo => !silo.Equals(local))
                .Select(silo => new Peer("peer", silo, IsActive: true)
                {
                    Ping = PingResult.Answers,
                    LateSince = silo.Equals(late) ? 1 : null,
                }),
        ]);

    private BackgroundClock QuietClock(int silos)
    {
        var clock = new BackgroundClock(_time) { Silos = silos };
        _time.Now += BackgroundClock.QuietAfter;
        return clock;
    }

    private double RunsPerMinute(BackgroundClock clock, Schedule work)
    {
        var (runs, ranAt, span) = (0, _time.GetTimestamp(), TimeSpan.FromHours(3));
        for (var end = _time.Now + span; _time.Now <= end; _time.Now += work.Interval)
            (runs, ranAt) = clock.IsDue(work, ranAt) ? (runs + 1, _time.GetTimestamp()) : (runs, ranAt);

        return runs / span.TotalMinutes;
    }

    private sealed class SteppedTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
