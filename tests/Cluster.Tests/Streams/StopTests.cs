using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams;

[Collection(nameof(StreamSilos))]
public sealed class StopTests(StreamSilos silos)
{
    private static readonly TaskCompletionSource Called = new();
    private static readonly TaskCompletionSource<string> Result = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task SlowStop_RequestedManyTimes_AnswersEveryRequest_AndPublishes()
    {
        using var folder = new TemporaryFolder();
        var stream = await silos.Streams.From(new NumberSequence(1))
            .SelectAsync(_ =>
            {
                Called.TrySetResult();
                return Result.Task;
            })
            .To(new TextFileOutput(folder.File("out.txt"))).StartAsync("slow-stop", Token);
        await Called.Task.WaitAsync(Token);
        var grain = silos.Silos[0].Services.GetRequiredService<IGrainFactory>().GetGrain<IStreamGrain>(stream.Name);

        var stopped = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => grain.StopAsync(null, Token)));
        Result.SetResult("last");
        await stream.StopAsync(Token);

        Assert.DoesNotContain(true, stopped);
        Assert.Equal(["last"], await File.ReadAllLinesAsync(folder.File("out.txt"), Token));
    }
}
