using Cluster.Messaging;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Messaging;

/// <summary>Links and outboxes over thousands of schedules, and at their limits.</summary>
public sealed class LinkSimulationTests(ITestOutputHelper output)
{
    private const byte Kind = 16;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    [Fact]
    public void Links_ThatAreCutStalledAndFlooded_KeepTheOrder_AndCarryAllInTheEnd()
    {
        var summary = Seeds.Run(50, LinkWorld.Run);
        output.WriteLine(summary.ToString());
        Assert.True(summary["lost messages"] > 0 && summary["stalls"] > 0 && summary["handled again"] > 0, "Nothing went wrong.");
    }

    [Fact]
    public async Task AskAsync_WhenTheOtherEndNeverReads_IsRefusedOnceTooMuchWaits_AndDoesNotBlock()
    {
        var world = new World(1);
        var (one, _, _, toOther) = SimulatedConnection.Connect(
            world, new WorldTime(world), Handlers(), Handlers((link, number, question) => link.Answer(number, question)));
        toOther.IsStalled = true;
        var (megabyte, asked) = (new byte[1 << 20], new List<Task<byte[]?>>());
        while (!asked.Exists(question => question.IsCompleted))
        {
            asked.Add(one.AskAsync(Kind, megabyte, MaxWait));
            Assert.True(asked.Count < 40, "There is no limit to what waits.");
        }

        Assert.Null(await asked[^1]);
        Assert.True(one.IsOpen);
        Assert.Equal(1, asked.Count(question => question.IsCompleted));
    }

    [Fact]
    public async Task AskAsync_OfAKindThatTheOtherEndDoesNotKnow_IsRefused()
    {
        var world = new World(1);
        var (one, _, _, _) = SimulatedConnection.Connect(world, new WorldTime(world), Handlers(), Handlers());
        var asked = one.AskAsync(Kind, [1], MaxWait);
        world.RunUntil(TimeSpan.FromSeconds(1));

        Assert.Null(await asked);
    }

    /// <summary>A refused question is sent again as a grain call. One that may have had an effect must never look refused.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AskAsync_WhenTheHandlerFailsOrTheLinkEnds_IsNotRefused(bool ends)
    {
        var world = new World(1);
        var (one, _, _, _) = SimulatedConnection.Connect(world, new WorldTime(world), Handlers(), Handlers(
            ends ? (link, _, _) => link.Close() : (link, number, _) => link.Fail(number)));

        var asked = one.AskAsync(Kind, [1], MaxWait);
        world.RunUntil(MaxWait);

        await Assert.ThrowsAsync<IOException>(() => asked);
    }

    [Fact]
    public async Task Link_ThatStalls_IsPassedOverUntilItAnswers_AndEndsWhenIdle()
    {
        var (world, idle) = (new World(1), MaxWait * 10);
        var (one, _, _, toOther) = SimulatedConnection.Connect(
            world, new WorldTime(world), Handlers(), Handlers((link, number, question) => link.Answer(number, question)));
        toOther.IsStalled = true;

        var asked = one.AskAsync(Kind, [1], MaxWait);
        world.RunUntil(MaxWait * 2);
        one.Tick(idle);
        await Assert.ThrowsAsync<TimeoutException>(() => asked);
        Assert.Equal((true, false), (one.IsOpen, one.IsUsable));

        toOther.IsStalled = false;
        world.RunUntil(MaxWait * 3);
        Assert.True(one.IsUsable);

        world.RunUntil(idle * 2);
        one.Tick(idle);
        Assert.Null(await one.AskAsync(Kind, [1], MaxWait));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(int.MaxValue)]
    public void Receive_OfALengthThatNoFrameHas_Fails(int length)
    {
        var world = new World(1);
        var (one, _, _, _) = SimulatedConnection.Connect(world, new WorldTime(world), Handlers(), Handlers());
        BitConverter.GetBytes(length).CopyTo(one.Room);

        Assert.Throws<InvalidDataException>(() => one.Receive(sizeof(int)));
    }

    [Fact]
    public void Handler_ThatBlocks_IsReportedOnce()
    {
        var (world, reports) = (new World(1), new List<TimeSpan?>());
        var (one, other, _, _) = SimulatedConnection.Connect(world, new WorldTime(world), Handlers(), Handlers((link, _, _) =>
        {
            reports.Add(link.TakeBlockedFor(TimeSpan.FromSeconds(1)));
            world.RunUntil(world.Now + TimeSpan.FromSeconds(3));
            reports.Add(link.TakeBlockedFor(TimeSpan.FromSeconds(1)));
            reports.Add(link.TakeBlockedFor(TimeSpan.FromSeconds(1)));
        }));
        _ = one.AskAsync(Kind, [1], MaxWait);
        world.RunUntil(TimeSpan.FromSeconds(1));

        Assert.Equal([null, TimeSpan.FromSeconds(3), null], reports);
        Assert.Null(other.TakeBlockedFor(TimeSpan.Zero));
    }

    private static Dictionary<byte, LinkHandler> Handlers(LinkHandler? handler = null) => handler is null ? [] : new() { [Kind] = handler };
}
