using Cluster.Streams;

namespace Cluster.Tests.Streams.Calls;

[Collection(nameof(StreamSilos))]
public sealed class NestedWakeTests(StreamSilos silos)
{
    private static readonly TaskCompletionSource<string> Answer = new();

    [LongestFact]
    public async Task Function_ThatCompletesAnotherEventsCall_DoesNotHangTheSilo()
    {
        var token = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.File("in.txt"), "first\nsecond\n", token);

        var stream = await silos.Streams.From(new TextFiles(folder.File("in.txt")))
            .SelectAsync(line => line == "first" ? Task.FromResult(line) : Answer.Task)
            .Select(line =>
            {
                // Gives another thread time to queue for the lock that this one holds.
                Thread.Sleep(300);
                Answer.TrySetResult("answered");
                return line;
            })
            .ToView("calls_nested").StartAsync("calls-nested", token);

        await silos.ShowsAsync("calls_nested", "first", "answered");
        await stream.StopAsync(token);
    }
}
