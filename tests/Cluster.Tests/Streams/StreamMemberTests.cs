using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;
using Cluster.Tests.Shapes;
using static Cluster.Tests.Streams.SteppedStream;

namespace Cluster.Tests.Streams;

public sealed class StreamMemberTests
{
    [Fact]
    public async Task Epoch_OfASiloThatFailedWithinARecord_ReportsTheCause_AndSendsNothing()
    {
        var events = new SimulatedEvents();
        var output = Output(
            events.Add([1]).Select(_ => (Outline)new Ring<int>(1, 2)).KeyBy(_ => 0).Process<int, int>((_, key) => key.Emit(1)));
        await using var member = new StreamMember(
            CodeOf([output]), events, new SteppedStream(events, output), () => 0, StreamRules.Standard);
        await member.OpenAsync(new StreamShare
        {
            Run = 1,
            Index = 0,
            Silos = ["reader", "owner"],
            Owners = [.. Enumerable.Repeat(1, KeyGroups.Count)],
            Epoch = 0,
            Watermark = 0,
            State = [],
            Parts = [.. await member.FindPartsAsync(TestContext.Current.CancellationToken)],
        });
        await member.ReadAsync(0, int.MaxValue, TestContext.Current.CancellationToken);

        var report = await member.EndAsync(new EpochEnd(1, 1, 0, [], "epoch", null));

        Assert.Contains("it is declared as its base type Outline", report!.Error, StringComparison.Ordinal);
        Assert.Empty(member.MessagesTo(1, int.MaxValue));
    }
}
