using System.Collections.Concurrent;
using System.Runtime.Loader;
using System.Text.Json;
using Cluster.Learning;
using Cluster.Streams;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Cluster.Tests.Streams.Calls;

[Collection(nameof(StreamSilos))]
public sealed class ClusterCallTests(StreamSilos silos) : IDisposable
{
    private static readonly ConcurrentDictionary<ClusterClient, int> Running = [];
    private static readonly ConcurrentDictionary<int, bool> AtOnce = [];
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task SlowCalls_BehindAnEndlessBacklog_AreBounded_AndEpochsEnd()
    {
        var stream = await silos.Streams.From(new NumberSequence(1_000_000_000_000))
            .SelectAsync(
                async (number, call) =>
                {
                    AtOnce[Running.AddOrUpdate(call.Cluster, 1, (_, count) => count + 1)] = true;
                    await Task.Delay(20 + (int)(number % 7 * 5), CancellationToken.None);
                    Running.AddOrUpdate(call.Cluster, 0, (_, count) => count - 1);
                    return $"{number}";
                },
                concurrency: 3)
            .To(new TextFileOutput(_folder.File("slow.txt"))).StartAsync("calls-slow", Token);

        await UntilAsync(stream, now => now is { Inputs: 12, BackPressure: > 0 });
        await stream.StopAsync(Token);

        var numbers = File.ReadLines(_folder.File("slow.txt")).Select(long.Parse).ToList();
        Assert.Equal((await stream.GetStatusAsync(Token)).Events, numbers.Count);
        Assert.All(numbers.GroupBy(number => number % 12), part => Assert.Equal(part.Select((_, i) => part.Key + (12 * i)), part));
        Assert.Equal(3, AtOnce.Keys.Max());
    }

    [LongestFact]
    public async Task Windows_BetweenSlowCalls_CountEachEventOnce_AcrossASkip()
    {
        var seconds = Enumerable.Range(0, 601).ToList();
        await File.WriteAllLinesAsync(_folder.File("in.txt"), seconds.Select(second => $"{second}"), Token);
        var stream = await silos.Streams.From(new TextFiles(_folder.File("in.txt"))).Select(line => JsonSerializer.Deserialize<int>(line))
            .WithTime(second => DateTime.UnixEpoch.AddSeconds(second), TimeSpan.Zero, Idleness.Never)
            .SelectAsync(async (second, call) =>
            {
                await Task.Delay(second % 7 * 20, call.CancellationToken);
                return second == 333 ? throw new IOException("Down.") : second;
            })
            .TumblingWindow(TimeSpan.FromMinutes(1)).GroupBy(second => second % 5).Select(g => (long)g.Sum(second => second))
            .SelectAsync(async (sum, call) => (await call.Grains.GetGrain<IQuoteGrain>(sum).GetAsync()).Price)
            .GroupBy(_ => 0).Select(g => g.Sum(price => price)).ToView("calls_minutes").StartAsync("calls-minutes", Token);

        await UntilAsync(stream, now => now.HeldAt is not null);
        await stream.SkipAsync(Token);

        await silos.ShowsAsync(
            "calls_minutes", seconds.Except([333, 600]).GroupBy(second => second / 60).Select(g => 100L * g.Sum()).ToArray());
        await stream.StopAsync(Token);
        var status = await stream.GetStatusAsync(Token);
        Assert.Equal((601, 1, 0), (status.Events, status.SetAside, status.Late));
    }

    [LongestFact]
    public async Task Call_ThatKeepsFailing_HoldsTheStream_UntilItsEventIsSkipped()
    {
        await File.WriteAllTextAsync(_folder.File("in.txt"), "one\ndown\ntwo\n", Token);
        var outputs = silos.Streams.From(new TextFiles(_folder.File("in.txt")))
            .SelectAsync(line => line == "down" ? throw new SiloUnavailableException("The silo is gone.") : Task.FromResult(line))
            .ToView("calls_held").WithDeadLetters(new JsonOutput<DeadLetter>(_folder.File("dead.json")));
        var stream = await outputs.StartAsync("calls-held", Token);

        var held = await UntilAsync(stream, now => now.HeldAt is not null);
        Assert.Equal((new DeadLetter("down", $"{_folder.File("in.txt")}, line 2", "The silo is gone."), 0), (held.HeldAt, held.SetAside));
        await stream.StopAsync(Token);
        await stream.SkipAsync(Token);
        await outputs.StartAsync("calls-held", Token);

        await silos.ShowsAsync("calls_held", "one", "two");
        await UntilAsync(stream, now => now is { SetAside: 1, Problem: null });
        await stream.StopAsync(Token);
        Assert.Contains("The silo is gone.", Assert.Single(File.ReadLines(_folder.File("dead.json"))));
    }

    [LongestFact]
    public async Task UploadedProgram_CallsTheGrainsOfTheSilos_AndNoOthers()
    {
        var start = Compile("""
            using System.Threading.Tasks;
            using Cluster.Streams;
            using Cluster.Tests.Streams.Calls;

            public interface IUploadedGrain : Orleans.IGrainWithIntegerKey { Task<long> GetAsync(); }

            public static class Program
            {
                public static StreamOutputs Make(EventStream<long> numbers, long fee) => fee > 0
                    ? numbers.SelectAsync(async (n, call) => fee + (await call.Grains.GetGrain<IQuoteGrain>(n).GetAsync()).Price)
                        .ToView("calls_quotes")
                    : numbers.SelectAsync(async (n, call) => await call.Grains.GetGrain<IUploadedGrain>(n).GetAsync()).ToView("calls_none");
            }
            """);
        var numbers = silos.Streams.From(new NumberSequence(3));

        var stream = await start(numbers, 5).StartAsync("calls-quotes", Token);
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => start(numbers, 0).StartAsync("calls-none", Token));

        Assert.Contains("IUploadedGrain, which this silo has not loaded", refusal.Message);
        Assert.Null((await UntilAsync(stream, now => now.Events == 3 || now.Problem is not null)).Problem);
        await silos.ShowsAsync<long>("calls_quotes", 5, 105, 205);
        await stream.StopAsync(Token);
    }

    [LongFact]
    public void PipelineTest_WithACluster_CallsGrains() => Assert.Equal(
        [new Quote(200), new Quote(100)],
        PipelineTest.Run(
            (EventStream<long> keys) => keys.SelectAsync((key, call) => call.Grains.GetGrain<IQuoteGrain>(key).GetAsync()),
            [2, 1], silos.Client, seeds: 3));

    [LongFact]
    public async Task Predict_GivesWhatTheModelGives_AndSetsOnlyBadRowsAside()
    {
        var outputs = silos.Streams.From(new PushedEvents<Flat>()).Predict("calls-rents").ToView("calls_rents")
            .WithDeadLetters(new JsonOutput<DeadLetter>(_folder.File("dead.json")));
        Assert.Contains("calls-rents", (await Assert.ThrowsAsync<ArgumentException>(() => outputs.StartAsync("rents", Token))).Message);
        await PublishAsync("calls-rents", "floor_area", 10);
        var narrow = silos.Streams.From(new PushedEvents<Flat>()).Predict("calls-rents", flat => new { flat.City }).ToView("calls_narrow");
        Assert.Contains("floor_area", (await Assert.ThrowsAsync<ArgumentException>(() => narrow.StartAsync("rents", Token))).Message);
        var flats = Enumerable.Range(0, 1200).Select(id => new Flat(id, id % 50 == 0 ? null : id / 7.0, id % 2 == 0 ? "Cork" : "Graz"))
            .ToList();

        var stream = await outputs.StartAsync("rents", Token);
        await stream.PushAsync([.. flats[..700], new Flat(-1, 1, "Atlantis"), .. flats[700..]], cancellationToken: Token);
        await UntilAsync(stream, now => now.Events == 1201);
        await stream.StopAsync(Token);

        var expected = await silos.Client.Models.PredictManyAsync(
            "calls-rents", flats.Select(flat => new { floor_area = flat.FloorArea, city = flat.City }), Token);
        var rows = (await silos.Streams.ReadViewAsync<Predicted<Flat>>("calls_rents", Token)).OrderBy(row => row.Event.Id).ToList();
        Assert.Equal(flats.Zip(expected, (flat, made) => (flat, made.Number)), rows.Select(row => (row.Event, row.Number)));
        Assert.Equal(110, rows[7].Number!.Value, 6);
        Assert.Contains("did not occur", Assert.Single(File.ReadLines(_folder.File("dead.json"))));
    }

    [LongFact]
    public async Task Predict_WithUnseenCategories_WarnsInTheStatus_AlsoAfterARestart()
    {
        await PublishAsync("calls-unseen", "floor_area", 10, new OneHotEncoder { IgnoreUnknown = true });
        var outputs = silos.Streams.From(new PushedEvents<Flat>()).Predict("calls-unseen").Select(made => made.Number)
            .ToView("calls_unseen");
        var stream = await outputs.StartAsync("calls-unseen", Token);
        await stream.PushAsync([new Flat(1, 1, "Cork")], cancellationToken: Token);
        Assert.Empty((await UntilAsync(stream, now => now.Events == 1)).Warnings);

        await stream.PushAsync([new Flat(2, 1, "Atlantis"), new Flat(3, 1, "Graz"), new Flat(4, 2, "Atlantis")], cancellationToken: Token);
        await UntilAsync(stream, now => now.Events == 4);
        await stream.StopAsync(Token);
        stream = await outputs.StartAsync("calls-unseen", Token);

        Assert.StartsWith(
            "Predictions with warnings: 2. The last one was from version 1 of calls-unseen: 'Atlantis' did not occur in column 'city'",
            Assert.Single((await stream.GetStatusAsync(Token)).Warnings));
        await stream.StopAsync(Token);
    }

    [LongestFact]
    public async Task Predict_FollowsNewVersions_AndWaitsAtOneThatDoesNotFit()
    {
        await PublishAsync("calls-versions", "floor_area", 10);
        var stream = await silos.Streams.From(new PushedEvents<double>())
            .Predict("calls-versions", area => new { FloorArea = area, City = "Cork" })
            .Select(made => $"{made.Version}: {made.Number:F0}").ToView("calls_versions")
            .WithDeadLetters(new JsonOutput<DeadLetter>(_folder.File("dead.json"))).StartAsync("calls-versions", Token);
        await stream.PushAsync([1.0], cancellationToken: Token);
        await silos.ShowsAsync("calls_versions", "1: 10");

        await PublishAsync("calls-versions", "rooms", 20);
        await stream.PushAsync([2.0], cancellationToken: Token);
        Assert.Contains("rooms", (await UntilAsync(stream, now => now.Problem is not null)).Problem);
        await PublishAsync("calls-versions", "floor_area", 30);

        await silos.ShowsAsync("calls_versions", "1: 10", "3: 60");
        await UntilAsync(stream, now => now is { Problem: null, SetAside: 0 });
        await stream.StopAsync(Token);
    }

    [LongestTheory]
    [InlineData("logreg_iris")]
    [InlineData("torch_mlp_iris")]
    public async Task Predict_WithAModelOfAnotherTool_TakesArraysAndColumns(string name)
    {
        var path = Path.Combine(Repository.Root, "tests", "data", "learning", "onnx", name);
        var golden = JsonSerializer.Deserialize<Golden>(await File.ReadAllTextAsync($"{path}.json", Token), JsonSerializerOptions.Web)!;
        var options = new OnnxOptions { Columns = ["a", "b", "c", "d"], Classes = ["0", "1", "2"] };
        await silos.Client.Models.PublishAsync(name, $"{path}.onnx", options, Token);

        AssertGolden(Run(rows => rows.Predict(name)));
        AssertGolden(Run(rows => rows.Predict(name, row => new { D = row[3], C = row[2], B = row[1], A = row[0] })));
        Assert.Equal(
            Run(rows => rows.Predict(name, row => row.Select(x => (int)x))).SelectMany(made => made.Scores),
            Run(rows => rows.Predict(name, row => Array.ConvertAll(row, x => (byte)x))).SelectMany(made => made.Scores),
            IsClose);
        Assert.Contains(
            "takes 4", Assert.Throws<InvalidOperationException>(() => Run(rows => rows.Predict(name, row => row[1..]))).Message);

        static bool IsClose(double one, double other) => Math.Abs(one - other) < 1e-5;

        Predicted<float[]>[] Run(Func<EventStream<float[]>, EventStream<Predicted<float[]>>> pipeline) =>
            [.. PipelineTest.Run(pipeline, golden.Rows, silos.Client, seeds: 1)];

        void AssertGolden(Predicted<float[]>[] results)
        {
            Assert.Equal(golden.Labels.Select(label => $"{label}"), results.Select(made => $"{made.Label}"));
            Assert.Equal(golden.Scores.SelectMany(scores => scores), results.SelectMany(made => made.Scores), IsClose);
        }
    }

    private static Task<StreamStatus> UntilAsync(StreamJob stream, Func<StreamStatus, bool> holds) =>
        Eventually.GivesAsync(() => stream.GetStatusAsync(Token), holds);

    private async Task PublishAsync(string name, string column, int slope, OneHotEncoder? encoder = null)
    {
        var file = _folder.File($"{slope}.csv");
        var rows = Enumerable.Range(0, 30).Select(i => $"{i},{(i % 2 == 0 ? "Cork" : "Graz")},{(slope * i) + (i % 2 * 100)}");
        await File.WriteAllLinesAsync(file, rows.Prepend($"{column},city,rent"), Token);
        var table = await silos.Client.Learning.ReadAsync(file, cancellationToken: Token);
        var model = await new Pipeline(new SimpleImputer(), encoder ?? new OneHotEncoder(), new LinearRegression())
            .FitAsync(table, "rent", cancellationToken: Token);
        await silos.Client.Models.PublishAsync(name, model, Token);
    }

    /// <summary>Builds an optimized program, whose async lambdas are structs, with these tests as its library of grains.</summary>
    private Func<EventStream<long>, long, StreamOutputs> Compile(string source)
    {
        var library = typeof(IQuoteGrain).Assembly.Location;
        File.Copy(library, _folder.File(Path.GetFileName(library)));
        var result = CSharpCompilation.Create(
            "Quotes",
            [CSharpSyntaxTree.ParseText(source)],
            CompilerReferences.Get(library),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release))
            .Emit(_folder.File("Quotes.dll"));
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return new AssemblyLoadContext("Quotes").LoadFromAssemblyPath(_folder.File("Quotes.dll")).GetType("Program")!.GetMethod("Make")!
            .CreateDelegate<Func<EventStream<long>, long, StreamOutputs>>();
    }

    private sealed record Golden(float[][] Rows, int[] Labels, double[][] Scores);

    private sealed record Flat(int Id, double? FloorArea, string City);
}

[GenerateSerializer]
public sealed record Quote([property: Id(0)] long Price);

public interface IQuoteGrain : IGrainWithIntegerKey
{
    Task<Quote> GetAsync();
}

public sealed class QuoteGrain : Grain, IQuoteGrain
{
    public Task<Quote> GetAsync() => Task.FromResult(new Quote(100 * this.GetPrimaryKeyLong()));
}
