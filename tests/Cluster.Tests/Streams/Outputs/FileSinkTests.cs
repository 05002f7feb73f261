using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;

namespace Cluster.Tests.Streams.Outputs;

/// <summary>Tests appending epochs to files while publishers crash and are replaced.</summary>
public sealed class FileSinkTests : IDisposable
{
    private static readonly StreamOutput Output = new("page-clicks", 0);
    private readonly TemporaryFolder _folder = new();

    private string Path => _folder.File("clicks.csv");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Epochs_PublishedAgain_StandOnce()
    {
        var first = Csv();
        await first.PublishAsync(1, [new("a", 1), new("b, c", 2)]);
        await first.PublishAsync(2, []);
        await first.PublishAsync(3, [new("d", 3)]);

        var second = Csv();
        Assert.Equal(3, await second.LastPublishedAsync());
        await second.PublishAsync(3, [new("d", 3)]);
        await second.PublishAsync(4, [new("e", 4)]);

        // A stale publisher repeats the epoch.
        await first.PublishAsync(4, [new("e", 4)]);
        Assert.Equal("Page,Clicks\na,1\n\"b, c\",2\nd,3\ne,4\n", File.ReadAllText(Path));
        Assert.Equal(4, await Csv().LastPublishedAsync());
    }

    /// <summary>A crashed publisher leaves a partial epoch, and a power failure may tear the write.</summary>
    [Theory]
    [InlineData("d,")]
    [InlineData("d,3\n")]
    [InlineData("d\0\0\0\0\0\0\0\0\0")]
    public async Task Epoch_ThatWasWrittenInPart_IsCompleted(string rest)
    {
        await Csv().PublishAsync(1, [new("a", 1)]);
        File.AppendAllText(Path, rest);

        var next = Csv();
        Assert.Equal(1, await next.LastPublishedAsync());
        await next.PublishAsync(2, [new("d", 3)]);

        Assert.Equal("Page,Clicks\na,1\nd,3\n", File.ReadAllText(Path));
    }

    [Fact]
    public async Task FileThatIsMovedAway_IsRecreated()
    {
        var sink = Csv();
        await sink.PublishAsync(1, [new("a", 1)]);
        File.Move(Path, _folder.File("taken.csv"));
        await sink.PublishAsync(2, [new("b", 2)]);
        await Csv().PublishAsync(3, [new("c", 3)]);

        Assert.Equal("Page,Clicks\nb,2\nc,3\n", File.ReadAllText(Path));
    }

    [Fact]
    public async Task Items_AreWrittenAsTextAndJson()
    {
        await new TextFileSink(new TextOutput(_folder.File("lines.txt")), Output).PublishAsync(1, ["one", "Köln"]);
        await new JsonFileSink<Visits>(new JsonOutput<Visits>(_folder.File("lines.json")), Output)
            .PublishAsync(1, [new("Köln", 1), new("b", 2)]);

        Assert.Equal("one\nKöln\n", File.ReadAllText(_folder.File("lines.txt")));
        Assert.Equal("{\"Page\":\"Köln\",\"Clicks\":1}\n{\"Page\":\"b\",\"Clicks\":2}\n", File.ReadAllText(_folder.File("lines.json")));
    }

    [Fact]
    public async Task Csv_ForSpreadsheets_KeepsAFormulaAsText()
    {
        await new CsvFileSink<Visits>(new CsvOutput<Visits>(Path) { EscapeFormulas = true }, Output).PublishAsync(1, [new("=1+1", -1)]);

        Assert.Equal("Page,Clicks\n'=1+1,-1\n", File.ReadAllText(Path));
    }

    [Fact]
    public async Task FileOfAnotherWriter_IsRefused()
    {
        File.WriteAllText(Path, "mine");
        Assert.Equal(
            $"The output {Path} exists, and does not belong to this stream. Move it away, or name another file.",
            await RefusalAsync(Csv()));
        File.Delete(Path);

        await Csv().PublishAsync(1, [new("a", 1)]);
        Assert.StartsWith(
            $"The output {Path} belongs to the stream output page-clicks.0. Name another file.",
            await RefusalAsync(new CsvFileSink<Visits>(new CsvOutput<Visits>(Path), new StreamOutput("other", 1))));

        File.WriteAllText(Path, "a");
        Assert.Contains(
            "another program has changed it",
            (await Assert.ThrowsAsync<ResultException>(() => Csv().PublishAsync(2, [new Visits("a", 1)]))).Message);
        Assert.Contains(
            "does not exist on this silo", await RefusalAsync(new TextFileSink(new TextOutput(_folder.File("gone/x.txt")), Output)));
        Assert.Contains("is not an absolute path", await RefusalAsync(new TextFileSink(new TextOutput("x.txt"), Output)));
    }

    [Fact]
    public async Task NewFile_OpenedByTwoStreamsAtOnce_BelongsToOneAtMost()
    {
        using var start = new Barrier(2);
        var wins = await Task.WhenAll(Race("one"), Race("two"));

        Assert.Empty(wins[0].Intersect(wins[1]));

        Task<List<int>> Race(string stream) => Task.Run(() => Enumerable.Range(0, 50).Where(round =>
        {
            var file = new PublishedFile(_folder.File($"{round}.txt"), new StreamOutput(stream, 0), guard: null);
            start.SignalAndWait(TestContext.Current.CancellationToken);
            return Record.Exception(() => file.Open()) is not ResultException;
        }).ToList());
    }

    [Fact]
    public async Task Publish_ItemsThatCannotBeWritten_NamesEachAndWritesNothing()
    {
        var text = new TextFileSink(new TextOutput(_folder.File("a.txt")), Output);
        var json = new JsonFileSink<Visits>(new JsonOutput<Visits>(_folder.File("a.json")), Output);
        var shares = new JsonFileSink<Share>(new JsonOutput<Share>(_folder.File("b.json")), Output);
        var csv = new CsvFileSink<Share>(new CsvOutput<Share>(Path), Output);

        Assert.Equal([1, 2], await RefusedAsync(text, ["\U0001F600 \uFFFD", "half \uD83D", null!]));
        Assert.Equal([1], await RefusedAsync(json, [new("\uFFFD", 1), new("\uDE00", 2)]));
        Assert.Equal([0], await RefusedAsync(shares, [new("a", 0), new("b", 1)]));
        Assert.Equal([0, 1, 3], await RefusedAsync(csv, [null!, new("\uD83D", 1), new("a", 1), new("b", 0)]));
        Assert.All(Directory.GetFiles(_folder.Path), file => Assert.Equal(0, new FileInfo(file).Length));

        await csv.PublishAsync(1, [new("a", 1)]);
        Assert.Equal("Name,Parts\na,1\n", File.ReadAllText(Path));
    }

    [Fact]
    public async Task Publish_ToACsvFileWithoutAComputedColumn_KeepsItsColumns()
    {
        await new CsvFileSink<Share>(new CsvOutput<Share>(Path), Output).PublishAsync(1, [new("a", 1)]);

        await new CsvFileSink<Split>(new CsvOutput<Split>(Path), Output).PublishAsync(2, [new("b", 2)]);
        await new CsvFileSink<Split>(new CsvOutput<Split>(_folder.File("new.csv")), Output).PublishAsync(2, [new("b", 2)]);

        Assert.Equal("Name,Parts\na,1\nb,2\n", File.ReadAllText(Path));
        Assert.Equal("Name,Parts,Each\nb,2,50\n", File.ReadAllText(_folder.File("new.csv")));
    }

    private static async Task<IEnumerable<int>> RefusedAsync<T>(IStreamSink<T> sink, T[] items) =>
        (await Assert.ThrowsAsync<BadResultsException>(() => sink.PublishAsync(1, items))).Refused.Keys.Order();

    private static async Task<string> RefusalAsync<T>(IStreamSink<T> sink) =>
        (await Assert.ThrowsAsync<ResultException>(() => sink.LastPublishedAsync())).Message;

    private CsvFileSink<Visits> Csv() => new(new CsvOutput<Visits>(Path), Output);

    private sealed record Visits(string Page, int Clicks);

    private sealed record Split(string Name, int Parts)
    {
        public int Each => 100 / Parts;
    }

    private sealed record Share(string Name, int Parts)
    {
        public int Parts { get => field > 0 ? field : throw new InvalidOperationException("No parts."); } = Parts;
    }
}
