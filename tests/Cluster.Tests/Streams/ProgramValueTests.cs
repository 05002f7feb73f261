using Cluster.Streams;
using Cluster.Tests.Data;

namespace Cluster.Tests.Streams;

[Collection(nameof(StreamSilos))]
public sealed class ProgramValueTests(StreamSilos silos)
{
    [LongestFact]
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

    [LongFact]
    public async Task Value_ThatItsConstructorWouldConvertAgain_IsNeitherPushedNorReadFromAView()
    {
        var token = TestContext.Current.CancellationToken;
        var stream = await silos.Streams.From(new PushedEvents<Tag>()).Select(tag => new Price(100 * tag.Name.Length))
            .ToView("converted_prices").StartAsync("converted-prices", token);

        var pushing = await Assert.ThrowsAsync<ArgumentException>(() => stream.PushAsync([new { Price = new Price(700) }], null, token));
        await stream.PushAsync([new Tag(" a ")], null, token);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(token), status => status.Events == 1);
        await stream.StopAsync(token);
        var reading = await Assert.ThrowsAsync<ArgumentException>(() => silos.Streams.ReadViewAsync<Price>("converted_prices", token));

        Assert.All([pushing, reading], error => Assert.Contains("changes a value in a constructor", error.Message));
        Assert.Equal([new(1)], await silos.Streams.ReadViewAsync<Euros>("converted_prices", token));
    }

    private sealed record Price(decimal Amount)
    {
        public decimal Amount { get; } = Amount / 100;
    }

    private sealed record Euros(decimal Amount);

    private sealed record Tag(string Name)
    {
        public string Name { get; } = Name.Trim();

        public string Unique => $"{Name}{Guid.NewGuid()}";
    }
}
