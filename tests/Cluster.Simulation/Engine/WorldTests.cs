namespace Cluster.Simulation.Engine;

public sealed class WorldTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Events_OfOneInstant_RunInTheOrderTheyWereScheduledIn()
    {
        var world = new World(1);
        var ran = new List<int>();
        for (var i = 0; i < 10; i++)
        {
            var number = i;
            world.Schedule(Second, () => ran.Add(number));
        }

        world.RunUntil(Second);

        Assert.Equal(Enumerable.Range(0, 10), ran);
        Assert.Equal(Second, world.Now);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(50_000)]
    [InlineData(-50_000)]
    public void Clock_WithDrift_RunsFasterOrSlowerAndItsTimersWithIt(int partsPerMillion)
    {
        var world = new World(1);
        var node = world.AddNode("n", new ClockDrift(TimeSpan.FromHours(1), partsPerMillion));
        node.Start(_ => new Inbox());
        var fired = TimeSpan.Zero;
        node.After(100 * Second, () => fired = world.Now);

        world.RunUntil(1000 * Second);

        var rate = 1 + (partsPerMillion / 1e6);
        Assert.Equal((TimeSpan.FromHours(1) + (1000 * Second * rate)).TotalSeconds, node.Clock.Now.TotalSeconds, 3);
        Assert.Equal((100 * Second / rate).TotalSeconds, fired.TotalSeconds, 3);
        Assert.True(node.Drift.Local(fired) - TimeSpan.FromHours(1) >= 100 * Second, "a timer never fires early by its own clock");
    }

    [Fact]
    public void TimerOfTheClock_Periodic_FiresUntilDisposed()
    {
        var world = new World(1);
        var node = world.AddNode("n");
        node.Start(_ => new Inbox());
        var fired = 0;
        var timer = node.Clock.CreateTimer(_ => fired++, null, Second, Second);

        world.RunUntil(5.5 * Second);
        timer.Dispose();
        world.RunUntil(9 * Second);

        Assert.Equal(5, fired);
    }

    [Fact]
    public void Crash_LosesMessagesAndTimers_RestartCreatesAFreshProcess()
    {
        var world = new World(1);
        var (a, b) = (world.AddNode("a"), world.AddNode("b"));
        a.Start(_ => new Inbox());
        b.Start(_ => new Inbox());
        var first = (Inbox)b.Process!;
        b.After(2 * Second, () => first.Messages.Add("timer of a former life"));
        world.Network.Send(a, b, "before");
        world.RunUntil(Second);

        b.Crash();
        world.Network.Send(a, b, "while down");
        world.RunUntil(1.5 * Second);
        b.Restart();
        world.Network.Send(a, b, "after");
        world.RunUntil(3 * Second);

        Assert.Equal(["before"], first.Messages);
        Assert.Equal(["after"], ((Inbox)b.Process!).Messages);
    }

    [Fact]
    public void Pause_DelaysMessagesAndTimers_LosesNone()
    {
        var world = new World(1);
        var (a, b) = (world.AddNode("a"), world.AddNode("b"));
        a.Start(_ => new Inbox());
        b.Start(_ => new Inbox());
        var inbox = (Inbox)b.Process!;
        b.After(Second, () => inbox.Messages.Add("timer"));
        b.Pause();
        world.Network.Send(a, b, "message");

        world.RunUntil(2 * Second);
        Assert.Empty(inbox.Messages);
        b.Resume();

        Assert.Equal(["message", "timer"], inbox.Messages);
    }

    [Fact]
    public void Network_WithFaults_LosesDoublesAndReorders()
    {
        var world = new World(7);
        var (a, b) = (world.AddNode("a"), world.AddNode("b"));
        a.Start(_ => new Inbox());
        b.Start(_ => new Inbox());
        world.Network.Faults = new NetworkFaults { Loss = 0.1, Duplication = 0.1 };
        for (var i = 0; i < 1000; i++)
            world.Network.Send(a, b, i);
        world.RunUntil(Second);

        var arrived = ((Inbox)b.Process!).Messages.Cast<int>().ToList();
        Assert.InRange(arrived.Distinct().Count(), 800, 990);
        Assert.True(arrived.Count > arrived.Distinct().Count(), "some arrive twice");
        Assert.NotEqual(arrived.Order(), arrived);
    }

    [Fact]
    public void Network_Cut_StopsOneDirectionUntilHealed()
    {
        var world = new World(1);
        var (a, b) = (world.AddNode("a"), world.AddNode("b"));
        a.Start(_ => new Inbox());
        b.Start(_ => new Inbox());
        world.Network.Cut(a, b);
        world.Network.Send(a, b, 1);
        world.Network.Send(b, a, 2);
        world.RunUntil(Second);
        world.Network.Heal();
        world.Network.Send(a, b, 3);
        world.RunUntil(2 * Second);

        Assert.Equal([3], ((Inbox)b.Process!).Messages);
        Assert.Equal([2], ((Inbox)a.Process!).Messages);
    }

    [Fact]
    public void Store_Write_RefusesAnOldETagAndMayTakeEffectAlthoughItFailed()
    {
        var world = new World(3);
        var node = world.AddNode("n");
        node.Start(_ => new Inbox());
        var store = new SimulatedStore(world);
        var answers = new List<string>();
        store.Write(node, "k", "one", 0, _ => answers.Add("written"), () => answers.Add("conflict"), () => answers.Add("failed"));
        world.RunUntil(Second);
        store.Write(node, "k", "two", 0, _ => answers.Add("written"), () => answers.Add("conflict"), () => answers.Add("failed"));
        world.RunUntil(2 * Second);
        store.Faults = new StoreFaults { LostAnswers = 1 };
        store.Write(node, "k", "three", 1, _ => answers.Add("written"), () => answers.Add("conflict"), () => answers.Add("failed"));
        world.RunUntil(3 * Second);
        object? found = null;
        store.Read(node, "k", (value, _) => found = value, () => { });
        world.RunUntil(4 * Second);

        Assert.Equal(["written", "conflict", "failed"], answers);
        Assert.Equal("three", found);
    }

    [Fact]
    public void SeededRandom_GivesTheSameNumbersForEver()
    {
        // xoshiro256** seeded by splitmix64(42). A change here would invalidate every recorded seed.
        var random = new SeededRandom(42);
        Assert.Equal(
            [0x15780B2E0C2EC716UL, 0x6104D9866D113A7EUL, 0xAE17533239E499A1UL],
            [random.NextUInt64(), random.NextUInt64(), random.NextUInt64()]);
    }

    [Fact]
    public void Seeds_WhenOneFails_ReportsItAndHowToRunItAlone()
    {
        var failure = Assert.Throws<SimulationFailedException>(() => Seeds.Run(200, world =>
        {
            world.Trace($"seed {world.Seed} begins");
            return world.Seed == 17 ? throw new SimulationFailedException("it broke") : new SeedSummary();
        }));

        Assert.Contains("Seed 17: it broke", failure.Message, StringComparison.Ordinal);
        Assert.Contains("CLUSTER_SIMULATION_SEED=17", failure.Message, StringComparison.Ordinal);
        Assert.Contains("seed 17 begins", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void PlantedFault_WithAnotherSymptom_IsNotFound()
    {
        var failure = Assert.Throws<SimulationFailedException>(() => Seeds.AssertFinds("lost", Failing("no progress"), _ => new(), 3));

        Assert.Equal("None of 3 seeds showed 'lost'. Seed 3: no progress", failure.Message);
    }

    [Fact]
    public void PlantedFault_WhoseSeedFailsWithoutIt_IsNotFound()
    {
        var failure = Assert.Throws<SimulationFailedException>(() => Seeds.AssertFinds("lost", Failing("lost"), Failing("a bug"), 3));

        Assert.Equal("Seed 1 also fails without the planted fault: a bug", failure.Message);
    }

    private static Func<World, SeedSummary> Failing(string message) => _ => throw new SimulationFailedException(message);

    private sealed class Inbox : ISimulatedProcess
    {
        public List<object> Messages { get; } = [];

        public void Receive(SimulatedNode from, object message) => Messages.Add(message);
    }
}
