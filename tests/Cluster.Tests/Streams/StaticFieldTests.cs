using Cluster.Streams;
using Cluster.Tests.Data;

namespace Cluster.Tests.Streams;

[Collection(nameof(StreamSilos))]
public sealed class StaticFieldTests(StreamSilos silos)
{
    [LongFact]
    public async Task Stream_ThatReadsStaticFields_GetsTheProgramsValues_OrIsRefused()
    {
        using var folder = new TemporaryFolder();
        using var program = new UserProgram("""
            public static class Numbers
            {
                static long Limit; static string Unit; static int Calls; static Regex Pattern = new("1");
                static readonly System.Net.Http.HttpClient Http = new();
                public static Task<StreamJob> Start(ClusterStreams streams, string path)
                {
                    (Limit, Unit) = (1, "m");
                    return streams.From(new NumberSequence(3)).Where(n => n > Limit && n < 3)
                        .SelectAsync(async n => Interlocked.Increment(ref Calls) > 0 && Http != null ? n + Unit : "")
                        .To(new TextFileOutput(path)).StartAsync("static-values");
                }

                public static Task<StreamJob> Refused(ClusterStreams streams, string path)
                {
                    Pattern = new("2");
                    return streams.From(new NumberSequence(3)).Select(n => Pattern.Replace("12", ""))
                        .To(new TextFileOutput(path)).StartAsync("static-refused");
                }
            }
            """);

        var stream = await program.Call<Task<StreamJob>>("Numbers", "Start", silos.Streams, folder.File("out.txt"));
        await Eventually.GivesAsync(() => stream.GetStatusAsync(TestContext.Current.CancellationToken), status => status.Events == 3);
        await stream.StopAsync(TestContext.Current.CancellationToken);
        var error = await Assert.ThrowsAsync<ArgumentException>(
            () => program.Call<Task<StreamJob>>("Numbers", "Refused", silos.Streams, folder.File("other.txt")));

        Assert.Equal(["2m"], File.ReadLines(folder.File("out.txt")));
        Assert.Contains("The static field Numbers.Pattern, which a function uses, has another value on the silos", error.Message);
    }
}
