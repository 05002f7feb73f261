using System.Text;
using Cluster.Data;
using Cluster.Formats;
using Cluster.Silo.Stores;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Silo.Streams.Inputs.Stored;
using Cluster.Tests.Formats;

namespace Cluster.Tests.Streams.Inputs;

public sealed class StoredSourceTests : IDisposable
{
    private const int MaxLineBytes = 200_000;
    private readonly TemporaryFolder _folder = new();
    private readonly FileStores _stores;

    public StoredSourceTests() => _stores = new FileStores(
        [new FileStore(new("main", new() { Url = _folder.Path }), new FolderDriver(_folder.Path, [], TimeProvider.System))]);

    public void Dispose()
    {
        _stores.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", false)]
    public async Task Csv_ThroughRestarts_GivesEachRowOnce(string encodingName, bool isCompressed)
    {
        var notes = Enumerable.Range(0, 6000)
            .Select(id => new Note(id, id == 3000 ? new string('x', 100_000) : id % 3 == 0 ? "two\nlines" : "K\u00F6ln", "Bonn")).ToList();
        var encoding = Encoding.GetEncoding(encodingName);
        var text = "id;text" + string.Concat(notes.Select(note => $"\r\n{note.Id};\"{note.Text}\""));
        byte[] bytes = [.. encoding.Preamble, .. encoding.GetBytes(text)];
        await PutAsync("city=Bonn/a.csv", isCompressed ? Packed.Gzip(bytes) : bytes);
        await PutAsync("_temporary/city=Bonn/a.csv", bytes);
        await using var run = Run(new CsvLines<Note>(new CsvOptions()));

        var read = new List<Note>();
        for (var limit = 1; await run.ReadAsync(limit) is { Count: > 0 } more; limit *= 2)
        {
            read.AddRange(more);
            await run.RestartAsync();
        }

        Assert.Equal(notes, read);
        Assert.True(Assert.Single(run.Readers).HasEnded);
    }

    [Fact]
    public async Task Folder_OfADeltaTable_IsRefused()
    {
        await PutAsync("sales/_delta_log/00000000000000000000.json", [.. "{}"u8]);
        await PutAsync("sales/old.parquet", [.. "PAR1"u8]);
        await using var run = Run(new TextLines());

        Assert.Contains("Read the table by name", (await Assert.ThrowsAsync<StoreException>(() => run.ReadAsync(1))).Message);
    }

    [Theory]
    [InlineData("openpyxl.xlsx", 1, 2)]
    [InlineData("sales.csv.zst", 0, 2000)]
    public async Task WorkbookOrZstd_IsReadThroughARestart(string name, int first, int count)
    {
        await PutAsync(name, File.ReadAllBytes(Path.Combine(Repository.Root, "tests", "data", "pipelines", name)));
        await using var run = Run(new CsvLines<Key>(new CsvOptions { Sheet = "Sales" }));

        var before = await run.ReadAsync(1);
        await run.RestartAsync();

        Assert.Equal(Enumerable.Range(first, count), before.Concat(await run.ReadAsync()).Select(key => key.Id));
    }

    [Fact]
    public async Task Files_WithTheSameContent_AreBothRead_AndMayThenBeDeleted()
    {
        await using var run = Run(new TextLines());
        Assert.Empty(await run.ReadAsync());
        await PutAsync("1", "a\n");
        await PutAsync("2", "a\n");

        Assert.Equal(["a", "a"], await run.ReadAsync(1));
        await run.RestartAsync(() => File.Delete(_folder.File("in/1")));

        Assert.Empty(await run.ReadAsync());
        Assert.Null(run.Bad);
    }

    [Theory]
    [InlineData("a\nb\n", "a\nb\n", "")]
    [InlineData("a\nb", "a\nb", "")]
    [InlineData("a\nb\n", "a\nb\nc\nd", "c,d")]
    [InlineData("a\nb", "a\nb\r\nc\n", "c")]
    public async Task File_ReplacedByOneWithTheSameBeginning_GivesOnlyTheNewLines(string old, string replacement, string added)
    {
        await using var run = Run(new TextLines());
        await PutAsync("a", old);
        await run.ReadAsync();
        await PutAsync("a", replacement);

        Assert.Equal(added, string.Join(',', await run.ReadAsync()));
        Assert.Null(run.Bad);
    }

    [Theory]
    [InlineData("a\nb\nc\n", "a\nB\nc\nd\n")]
    [InlineData("a\nb\n", "a\n")]
    [InlineData("a\n1", "a\n12\n")]
    public async Task File_ReplacedByAnother_IsABadEvent(string old, string replacement)
    {
        await using var run = Run(new TextLines());
        await PutAsync("a", old);
        await run.ReadAsync();
        await PutAsync("a", replacement);

        Assert.Empty(await run.ReadAsync());
        var bad = run.Bad;
        Assert.Contains("store://main/in/a was replaced", bad?.Error);
        await run.RestartAsync();
        Assert.Empty(await run.ReadAsync());
        Assert.Equal(bad, run.Bad);

        run.Readers.Single().PassBad();
        Assert.Empty(await run.ReadAsync());
        Assert.Null(run.Bad);
    }

    [Theory]
    [InlineData(true, "was deleted")]
    [InlineData(false, "store://main/in/a.gz")]
    public async Task File_DeletedOrCutOff_IsABadEvent_UntilItIsPutBack(bool isDeleted, string error)
    {
        var lines = Enumerable.Range(0, 50_000).Select(i => $"{i}").ToList();
        var whole = Packed.Gzip(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        await using var run = Run(new TextLines());
        await PutAsync("a.gz", whole[..^1000]);
        var read = await run.ReadAsync(100);
        await run.RestartAsync(() => File.Delete(_folder.File(isDeleted ? "in/a.gz" : "none")));

        read.AddRange(await run.ReadAsync());
        Assert.Contains(error, run.Bad?.Error);
        await PutAsync("a.gz", whole);

        Assert.Equal(lines, read.Concat(await run.ReadAsync()));
    }

    [Theory]
    [InlineData(1, "line 2")]
    [InlineData(2 * MaxLineBytes, "Line 2 of store://main/in/a.json is longer")]
    public async Task BadLine_CanBePassedOrCorrected(int length, string error)
    {
        var head = $"{{\"id\":1}}\n{new string('x', length)}\n{{\"id\":3}}\n";
        await using var run = Run(new JsonLines<Key>());
        await PutAsync("a.json", head + "{\"id\":");

        Assert.Equal([new Key(1)], await run.ReadAsync());
        Assert.Contains(error, run.Bad?.Error, StringComparison.OrdinalIgnoreCase);
        run.Readers.Single().PassBad();
        Assert.Equal([new Key(3)], await run.ReadAsync());
        Assert.Equal("store://main/in/a.json, line 4", run.Bad?.Place);
        await PutAsync("a.json", head + "{\"id\":4}");

        Assert.Equal([new Key(4)], await run.ReadAsync());
        Assert.Equal("store://main/in/a.json, line 4", run.Readers.Single().PlaceOf(0));
    }

    [Fact]
    public async Task Line_ThatIsNotUtf8_CanBePassedOrCorrected()
    {
        await using var run = Run(new TextLines());
        await PutAsync("a.log", Encoding.Latin1.GetBytes("one\nKöln\nthree\nKöln\n"));

        Assert.Equal(["one"], await run.ReadAsync());
        Assert.Equal("K\uFFFDln", run.Bad?.Event);
        Assert.StartsWith("Line 2 of store://main/in/a.log is not utf-8 text", run.Bad?.Error);
        run.Readers.Single().PassBad();
        Assert.Equal(["three"], await run.ReadAsync());
        await PutAsync("a.log", [.. Encoding.Latin1.GetBytes("one\nKöln\nthree\n"), .. "Köln\n"u8]);

        Assert.Equal(["Köln"], await run.ReadAsync());
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "one")]
    public async Task Brackets_AreSets_OnlyInNewStreams(bool isNew, string expected)
    {
        await PutAsync("app1.log", "one\n");
        var globbing = isNew ? GlobOptions.None : GlobOptions.LiteralBrackets;
        using var local = new SourceFolder();
        File.WriteAllText(local.File("app1.log"), "one\n");
        await using var stored = new SourceRun<string>(() => new StoredFileSource<string>(
            "store://main/in/app[1].log", null, new TextLines(), _stores, MaxLineBytes, TimeProvider.System)
        {
            Globbing = globbing,
        });
        var source = local.Source("app[1].log");
        source.Globbing = globbing;
        await using var run = new SourceRun<string>(() => source);

        Assert.Equal(expected, string.Concat(await stored.ReadAsync()));
        Assert.Equal(expected, string.Concat(await local.ReadAsync(run)));
    }

    private SourceRun<T> Run<T>(LineFormat<T> format) => new(
        () => new StoredFileSource<T>("store://main/in", null, format, _stores, MaxLineBytes, TimeProvider.System));

    private Task PutAsync(string name, string text) => PutAsync(name, Encoding.UTF8.GetBytes(text));

    private Task PutAsync(string name, byte[] bytes) => _stores.All[0].PutAsync($"in/{name}", bytes, CancellationToken.None);

    private sealed record Key(int Id);

    private sealed record Note(int Id, string Text, string City);
}
