using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Tests.Streams.Driving;

/// <summary>A stream that ends its silo must not be handed to the next one for ever.</summary>
public sealed class CrashCountTests
{
    [Theory]
    [InlineData(true, 1, true)]
    [InlineData(true, 3, false)]
    [InlineData(false, 1, false)]
    public void Stream_ThatKeepsLosingItsSilo_FailsOnlyAfterCrashesWithoutProgress(bool crashes, int epochsBetween, bool fails)
    {
        var events = new SimulatedEvents();
        var stream = new SteppedStream(events, SteppedStream.Output(events.Add(["a"]))) { CountsCrashes = crashes };

        for (var loss = 0; loss < StreamDriver.MaxFailures; loss++)
        {
            stream.Run(epochsBetween);
            Assert.Equal(StreamPhase.Running, stream.Record.Phase);
            stream.Restart();
        }

        Assert.Equal(fails ? StreamPhase.Failed : StreamPhase.Running, stream.Record.Phase);
        Assert.Equal(fails, stream.Record.Error?.Contains("crashed 4 times", StringComparison.Ordinal) == true);
        Assert.Equal(["a"], events.ResultsOf<string>(0));
    }
}
