using System.IO.Compression;
using System.Text;
using Cluster.Data;
using Cluster.Silo.Files;
using Cluster.Tests.Formats;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Tests malformed and incomplete file records, and the locations reported for valid ones.</summary>
public sealed class BadRecordTests : IDisposable
{
    private const string Rows = "Stock\nid,name\n1,a\n\n2,\"b\nc\"\n";
    private const string Values = "[\n\n{\"id\":1,\"name\":\"a\"},\n\n\n{\"id\":2,\"name\":\"b\"}\n";
    private readonly SourceFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("a.csv", "x,a", "'x' is not a valid")]
    [InlineData("a.csv.gz", "x,a", "'x' is not a valid")]
    [InlineData("a.csv", "3", "has 1 field")]
    [InlineData("a.csv", "x,\"two\nlines\"", "'x' is not a valid")]
    [InlineData("a.csv", "3,\"one\n5,two\"", "look like complete rows")]
    [InlineData("a.csv", "3,\"open", "quote that is not closed")]
    [InlineData("a.csv", "-3,a", "negative")]
    [InlineData("a.json", "{\"id\":3,", "does not fit Item")]
    [InlineData("a.json.gz", "{\"name\":\"a\"}", "does not fit Item")]
    [InlineData("a.json", "[{\"id\":3,\"name\":\"a\"},{}]", "does not fit Item")]
    public async Task Record_ThatCannotBeRead_IsBad_AndPassedAlone(string name, string record, string error)
    {
        var (before, after) = name.Contains("csv") ? (Rows, "4,\"d\"\n") : (Values, "{\"id\":4,\"name\":\"d\"}\n");
        Write(name, $"{before}{record}\n{after}{record}\n{after}");
        await using var run = _folder.Records<Item>(name);

        Assert.Equal([1, 2], (await _folder.ReadAsync(run)).Select(item => item.Id));
        foreach (var line in new[] { 7, 9 + record.Count('\n') })
        {
            var bad = run.Bad!;
            Assert.Equal((record, $"{_folder.File(name)}, line {line}"), (bad.Event, bad.Place));
            Assert.Contains(error, bad.Error);
            Assert.Contains($"line {line}", bad.Error, StringComparison.OrdinalIgnoreCase);

            await run.RestartAsync(() => { }, line == 7 ? SourceFolder.AsOldRelease : null);
            Assert.Empty(await _folder.ReadAsync(run));
            Assert.Equal(bad, run.Bad);

            run.Readers.Single().PassBad();
            await (line == 7 ? Task.CompletedTask : run.RestartAsync());
            Assert.Equal([new Item(4, "d")], await _folder.ReadAsync(run));
        }

        Assert.Null(run.Bad);
    }

    [Theory]
    [InlineData("id,name\n", true)]
    [InlineData("Stock\nid,name\n", true)]
    [InlineData("", false)]
    public async Task FirstRow_ThatIsBad_IsDistinguishedFromTheHeader(string header, bool hasTitles)
    {
        Write("a.csv", $"{header}x\n2,b\n");
        await using var run = _folder.Records<Item>("a.csv", new CsvOptions { HasHeader = hasTitles });

        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Equal("x", run.Bad?.Event);
        run.Readers.Single().PassBad();
        await run.RestartAsync();
        Assert.Equal([new Item(2, "b")], await _folder.ReadAsync(run));
    }

    [Fact]
    public async Task Header_WithoutAColumn_IsAnErrorOfTheFile()
    {
        Write("a.csv", "id,title\n1,a\n");
        await using var run = _folder.Records<Item>("a.csv");

        Assert.Contains("has a header for Name", (await Assert.ThrowsAsync<InputException>(() => _folder.ReadAsync(run))).Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1,a\n")]
    public async Task BadRow_RepairedInTheFile_IsReadByANewReader(string before)
    {
        Write("a.csv", $"id,name\n{before}2,24,screen\n3,c\n");
        await using var run = _folder.Records<Item>("a.csv");
        await _folder.ReadAsync(run);
        Assert.NotNull(run.Bad);

        await run.RestartAsync(() => Write("a.csv", $"id,name\n{before}2,\"24\"\" screen\"\n3,c\n"));

        Assert.Equal([new Item(2, "24\" screen"), new Item(3, "c")], await _folder.ReadAsync(run));
    }

    [Theory]
    [InlineData("a.csv")]
    [InlineData("a.csv.gz")]
    public async Task TotalsRows_AndRepeatedHeaders_AreNoEvents_AlsoAfterARestartOrABadRow(string name)
    {
        Write(name, "Stock\nname,id\n5\" bolt,1\nnut,2\nSubtotal,3\nname,id\nx,y\npin,4\nTotal,9\nGrand Total,16\nend,5\n");
        await using var run = _folder.Records<Item>(name);

        Assert.Equal([new Item(1, "5\" bolt")], await _folder.ReadAsync(run, 1));
        await run.RestartAsync();
        Assert.Equal([new Item(2, "nut")], await _folder.ReadAsync(run));
        Assert.Equal("x,y", run.Bad?.Event);
        run.Readers.Single().PassBad();
        Assert.Equal([4, 9, 5], (await _folder.ReadAsync(run)).Select(item => item.Id));
        Assert.EndsWith("line 9", run.Readers.Single().PlaceOf(1));
    }

    [Fact]
    public async Task TotalsRows_ThatAreAppendedLater_AreNoEvents()
    {
        Write("a.csv", "name,id\n");
        await using var run = _folder.Records<Item>("a.csv");
        foreach (var id in new[] { 1, 10, 100 })
        {
            File.AppendAllText(_folder.File("a.csv"), $"a,{id}\nb,{id}\n");
            Assert.Equal(2, (await _folder.ReadAsync(run)).Count);
            File.AppendAllText(_folder.File("a.csv"), $"Total,{2 * id}\n");
            Assert.Empty(await _folder.ReadAsync(run));
        }
    }

    [Fact]
    public async Task FirstRow_RepairedWhileItsReaderWaits_IsReadOnce()
    {
        Write("a.csv", "id,name\n1,\"a\n");
        await using var run = _folder.Records<Item>("a.csv");
        Assert.Empty(await _folder.ReadAsync(run));

        Write("a.csv", "id,name\n1,a\n");

        Assert.Equal([new Item(1, "a")], await _folder.ReadAsync(run));
    }

    [Theory]
    [InlineData(null, new byte[] { 0xC3 })]
    [InlineData("shift_jis", new byte[] { 0x81, 0x20 })]
    [InlineData("utf-16", new byte[] { 0x00, 0xD8 })]
    public async Task Line_WithInvalidBytes_IsBad_UnlessTheEncodingIsLossy(string? encoding, byte[] invalid)
    {
        var written = Packed.EncodingOf(encoding ?? "utf-8");
        File.WriteAllBytes(_folder.File("a.log"), [.. written.GetBytes("one\n"), .. invalid, .. written.GetBytes("x\nthree\n")]);
        await using var run = _folder.Lines("a.log", encoding);
        await using var lossy = _folder.Lines("a.log", $"{encoding ?? "utf-8"}-lossy");

        Assert.Equal(["one"], await _folder.ReadAsync(run));
        await run.RestartAsync();
        Assert.Empty(await _folder.ReadAsync(run));
        Assert.StartsWith($"Line 2 of {_folder.File("a.log")} is not {written.WebName} text. Set the encoding", run.Bad?.Error);
        run.Readers.Single().PassBad();
        Assert.Equal(["three"], await _folder.ReadAsync(run));
        Assert.Equal(["one", "\uFFFDx", "three"], await _folder.ReadAsync(lossy));
    }

    /// <summary>Release 0.5.0 read such a file as if its encoding were named.</summary>
    [Fact]
    public async Task Utf16_WithoutAMark_IsBad_AlsoFromAPositionWithinIt()
    {
        File.WriteAllBytes(_folder.File("a.log"), Encoding.Unicode.GetBytes("one\n"));
        string? encoding = "utf-16";
        await using var run = new SourceRun<string>(() => _folder.Source("a.log", encoding));
        Assert.Equal(["one"], await _folder.ReadAsync(run));

        File.AppendAllBytes(_folder.File("a.log"), Encoding.Unicode.GetBytes("two\n"));
        await run.RestartAsync(() => encoding = null);

        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Contains($"Line 2 of {_folder.File("a.log")} is not utf-8 text", run.Bad?.Error);
    }

    [Fact]
    public async Task Line_BeyondTheLimit_IsBadOnceItEnds()
    {
        Write("a.log", $"one\n{new string('x', 200_000)}");
        await using var run = _folder.Lines("a.log");
        Assert.Equal(["one"], await _folder.ReadAsync(run));
        Assert.Contains(_folder.File("a.log"), run.Waiting);

        File.AppendAllText(_folder.File("a.log"), "\nthree\n");
        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Equal((new string('x', 1024), $"{_folder.File("a.log")}, line 2"), (run.Bad?.Event, run.Bad?.Place));
        Assert.Contains("MaxLineBytes", run.Bad!.Error);

        run.Readers.Single().PassBad();
        await run.RestartAsync();
        Assert.Equal(["three"], await _folder.ReadAsync(run));
        Assert.EndsWith("line 3", run.Readers.Single().PlaceOf(0));
    }

    [Fact]
    public async Task OpenQuote_InAFileThatKeepsGrowing_WaitsAndThenIsBad()
    {
        var file = _folder.File("a.csv");
        Write("a.csv", "id,name\n1,a\n2,\"open\n3,c\n");
        await using var run = _folder.Records<Item>("a.csv");
        Assert.Single(await _folder.ReadAsync(run));
        Assert.StartsWith($"Line 3 of {file} has a quote", run.Waiting);

        _folder.Time.Advance(TimeSpan.FromMinutes(2));
        File.AppendAllText(file, "4,d\n");
        File.SetLastWriteTimeUtc(file, _folder.Time.GetUtcNow().UtcDateTime);
        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Equal(("2,\"open", null), (run.Bad?.Event, run.Waiting));

        run.Readers.Single().PassBad();
        Assert.Equal([3, 4], (await _folder.ReadAsync(run)).Select(item => item.Id));
    }

    [Theory]
    [InlineData("one\ntw")]
    [InlineData("tw")]
    public async Task Line_WithoutItsEnd_IsWaitedFor(string text)
    {
        Write("a.log", text);
        await using var run = _folder.Lines("");
        await _folder.ReadAsync(run);
        Assert.Contains(_folder.File("a.log"), run.Waiting);

        File.AppendAllText(_folder.File("a.log"), "o\n");
        Assert.Equal(["two"], await _folder.ReadAsync(run));
        Assert.Null(run.Waiting);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(30_000)]
    public async Task CompressedFile_NotComplete_IsWaitedForUntilItRests(int length)
    {
        Write("a.gz", string.Concat(Enumerable.Range(0, 50_000).Select(i => $"line {i * 7919L % 50021}\n")));
        File.WriteAllBytes(_folder.File("a.gz"), File.ReadAllBytes(_folder.File("a.gz"))[..length]);
        await using var run = _folder.Lines("");
        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Contains(_folder.File("a.gz"), run.Waiting);

        _folder.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Null(run.Waiting);
        Assert.Contains("a.gz is damaged", run.Bad?.Error);
    }

    [Theory]
    [InlineData("a.log")]
    [InlineData("a.csv")]
    [InlineData("a.csv.gz")]
    [InlineData("a.json")]
    public async Task PlaceOf_EventsOfTheLastRead_NamesFileAndLine(string name)
    {
        // Each record holds the number of its line.
        var (text, count) = (new StringBuilder(name.Contains("csv") ? "Stock\nid,name\n" : ""), 20_000);
        for (int i = 0, line = text.Length > 0 ? 3 : 1; i < count; i++)
        {
            var gap = i % 7 == 0 ? "\n" : "";
            var record = name.Contains("csv") ? $"{line},\"a{gap}\"\n{gap}"
                : name == "a.json" ? $"{{\"id\":{line},\"name\":\"a\"}}\n{gap}"
                : $"{line}\n";
            text.Append(record);
            line += record.Count('\n');
        }

        Write(name, text.ToString());
        _folder.Time.Advance(TimeSpan.FromMinutes(2));
        await (name == "a.log" ? CheckAsync(_folder.Lines(name), int.Parse) : CheckAsync(_folder.Records<Item>(name), item => item.Id));

        async Task CheckAsync<T>(SourceRun<T> run, Func<T, int> lineOf)
        {
            await using var closing = run;
            for (var round = 0; round < 3; round++)
            {
                var read = await _folder.ReadAsync(run, 7_000);
                count -= read.Count;
                var reader = run.Readers.Single();
                Assert.Equal(read.Select(item => $"{_folder.File(name)}, line {lineOf(item)}"), read.Select((_, i) => reader.PlaceOf(i)));
                await (round == 1 ? run.RestartAsync() : Task.CompletedTask);
            }

            Assert.Equal(0, count);
        }
    }

    /// <summary>Writes a byte for each character.</summary>
    private void Write(string name, string text)
    {
        using var file = new FileStream(_folder.File(name), FileMode.Create, FileAccess.Write, FileShare.Read);
        using Stream bytes = name.EndsWith(".gz") ? new GZipStream(file, CompressionLevel.Fastest) : file;
        bytes.Write(Encoding.Latin1.GetBytes(text));
    }

    private sealed record Item(int Id, string Name)
    {
        public int Id { get; } = Id >= 0 ? Id : throw new ArgumentException("The id is negative.");
    }
}
