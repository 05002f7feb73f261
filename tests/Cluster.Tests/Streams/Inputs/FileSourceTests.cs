using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Cluster.Data;
using Cluster.Silo;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Inputs;
using Cluster.Streams;
using Cluster.Tests.Formats;
using Cluster.Tests.Security;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Tests files that grow or are rotated while they are read.</summary>
public sealed class FileSourceTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly CollectedLog _log = new();
    private readonly LoggerFactory _loggers;

    public FileSourceTests() => _loggers = new LoggerFactory([_log]);

    private string Log => _folder.File("app.log");

    public void Dispose()
    {
        _loggers.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Lines_OfAGrowingFile_AreGivenWhole()
    {
        await using var run = Lines(Log);
        Assert.Empty(await run.ReadAsync());

        File.AppendAllText(Log, "one\ntw");
        Assert.Equal(["one"], await ReadAsync(run));

        File.AppendAllText(Log, "o\r\nthree\n");
        Assert.Equal(["two", "three"], await ReadAsync(run));
    }

    [Fact]
    public async Task LastLine_WithoutALineFeed_IsGivenOnceTheFileRests()
    {
        File.WriteAllText(Log, "one\ntwo");
        await using var run = Lines(Log);
        Assert.Equal(["one"], await ReadAsync(run));

        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(["two"], await ReadAsync(run));

        File.AppendAllText(Log, "\nthree\n");
        Assert.Equal(["three"], await ReadAsync(run));
    }

    [Theory]
    [InlineData("rename", true)]
    [InlineData("rename", false)]
    [InlineData("copy and truncate", true)]
    [InlineData("copy and truncate", false)]
    public async Task RotatedLog_IsReadOnToItsEnd(string rotation, bool isNamedAlone)
    {
        foreach (var isRestarted in new[] { false, true })
        {
            File.WriteAllText(Log, "one\ntwo\n");
            await using var run = Lines(isNamedAlone ? Log : _folder.Path);
            Assert.Equal(["one", "two"], await ReadAsync(run));

            File.AppendAllText(Log, "three\n");
            Rotate(Log, rotation);
            File.AppendAllText(Log, "four\n");
            if (isRestarted)
                await run.RestartAsync();

            Assert.Equal(["four", "three"], (await ReadAsync(run)).Order());
            Assert.Empty(await ReadAsync(run));
            File.Delete(Log);
            File.Delete(Log + ".1");
        }
    }

    /// <summary>
    /// Writes, rotates and compresses logs in random order, and occasionally restarts the reader. Each line must be read exactly once and
    /// in order.
    /// </summary>
    [Fact]
    public async Task Logs_HoweverTheyAreRotated_GiveEachLineOnce()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            using var folder = new TemporaryFolder();
            var log = folder.File("app.log");
            var rotation = random.Next(2) == 0 ? "rename" : "copy and truncate";
            await using var run = Lines(random.Next(2) == 0 ? folder.Path : folder.File("app.log*"));
            var (written, read, steps) = (0, new List<string>(), new StringBuilder(rotation));
            for (var step = 0; step < 40; step++)
            {
                var action = random.Next(8);
                steps.Append(' ').Append(action);
                switch (action)
                {
                    case 0 when File.Exists(log):
                        Rotate(log, rotation);
                        break;
                    case 1 when File.Exists(log + ".1"):
                        Compress(log + ".1");
                        break;
                    case 2:
                        await run.RestartAsync();
                        break;
                    case 3 or 4:
                        read.AddRange(await ReadAsync(run, 1 + random.Next(3)));
                        Assert.Null(run.Bad);
                        break;
                    case 5:
                        _time.Advance(TimeSpan.FromMinutes(random.Next(3)));
                        break;
                    default:
                        File.AppendAllLines(log, Enumerable.Range(0, random.Next(5)).Select(_ => $"line {written++}"));
                        break;
                }
            }

            read.AddRange(await ReadAsync(run));
            Assert.True(read.Count == written && read.Distinct().Count() == written,
                $"Seed {seed}: {written} lines, {string.Join(", ", read)}. Steps: {steps}. {string.Join(' ', _log.Lines)}");
        }
    }

    [Fact]
    public async Task FilesWithTheSameContent_AreAllRead()
    {
        File.WriteAllText(_folder.File("a.txt"), "same\n");
        File.WriteAllText(_folder.File("b.txt"), "same\n");
        await using var run = Lines(_folder.Path);
        Assert.Equal(["same", "same"], await ReadAsync(run));

        File.Delete(_folder.File("a.txt"));
        File.WriteAllText(_folder.File("c.txt"), "same\n");
        Assert.Equal(["same"], await ReadAsync(run));
        Assert.Empty(await ReadAsync(run));
    }

    [Fact]
    public async Task CompressedFile_IsReadOnceItIsComplete()
    {
        var whole = Compressed(string.Concat(Enumerable.Range(0, 20_000).Select(i => $"line {i * 7919L % 20011}\n")));
        File.WriteAllBytes(_folder.File("old.gz"), whole[..^100]);
        await using var run = Lines(_folder.Path);
        Assert.Empty(await ReadAsync(run));

        File.WriteAllBytes(_folder.File("old.gz"), whole);
        Assert.Equal(10, (await ReadAsync(run, 10)).Count);
        await run.RestartAsync();
        Assert.Equal(20_000 - 10, (await ReadAsync(run)).Count);
    }

    [Theory]
    [InlineData("utf-16", null)]
    [InlineData("utf-32BE", null)]
    [InlineData("utf-8", null)]
    [InlineData("windows-1252", "windows-1252")]
    public async Task Text_InAnyEncoding_IsReadAsItGrows(string encoding, string? declared)
    {
        var written = Packed.EncodingOf(encoding);
        File.WriteAllBytes(Log, [.. declared is null ? written.GetPreamble() : [], .. written.GetBytes("Straße\ncafé")]);
        await using var run = new SourceRun<string>(() => new TextFileSource(
            new TextFiles(Log, declared), Options.Create(new ClusterDataOptions()), new Logger<TextFileSource>(_loggers), _time));
        Assert.Equal(["Straße"], await ReadAsync(run));

        File.AppendAllBytes(Log, written.GetBytes("s\nĊ".Replace('Ċ', declared is null ? 'Ċ' : 'C')));
        await run.RestartAsync();
        Assert.Equal(["cafés"], await ReadAsync(run));
    }

    [Fact]
    public async Task Rows_OfGrowingCsv_AreFoundByTheirTitles()
    {
        var file = _folder.File("sales.csv");
        File.WriteAllText(file, "Sales of 2024;;\r\nCity;Product Id;Price\r\nKöln;1;2,50\r\n\"Bad\r\nEms\";2;1.000,00\r\n\"Hof");
        await using var run = Csv(file);
        Assert.Equal([new Sale(1, "Köln", 2.5m)], await ReadAsync(run, 1));

        await run.RestartAsync();
        Assert.Equal([new Sale(2, "Bad\r\nEms", 1000)], await ReadAsync(run));

        File.AppendAllText(file, "\";3;7\r\n");
        Assert.Equal([new Sale(3, "Hof", 7)], await ReadAsync(run));

        File.AppendAllText(file, "Hof;4;7\r\nUlm;4;cheap\r\n");
        Assert.Equal([new Sale(4, "Hof", 7)], await ReadAsync(run));
        Assert.Equal($"The input file {file} does not fit Sale in line 8, column 'Price': 'cheap' is not a valid decimal.", run.Bad?.Error);
    }

    [Fact]
    public async Task Values_OfJsonLines_AreRead_AndAWrongOneIsNamed()
    {
        var file = _folder.File("sales.json");
        File.WriteAllText(file, """
            {"productId":1,"city":"Köln","price":2.5}
            {"productId":2,"city":"Ulm","price":3}

            """);
        await using var run = new SourceRun<Sale>(() => new JsonFileSource<Sale>(
            new JsonFiles<Sale>(file), Options.Create(new ClusterDataOptions()), new Logger<JsonFileSource<Sale>>(_loggers), _time));
        Assert.Equal([new Sale(1, "Köln", 2.5m), new Sale(2, "Ulm", 3)], await ReadAsync(run));

        await run.RestartAsync();
        File.AppendAllText(file, """
            {"productId":3,"city":"Hof","price":1}
            oops
            {"productId":5,"city":"Bonn","price":5}

            """);
        Assert.Equal([new Sale(3, "Hof", 1)], await ReadAsync(run, 1));
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Empty(await ReadAsync(run));
            Assert.Contains($"{file} does not fit Sale in line 4", run.Bad?.Error);
        }

        // Save as an editor does, by putting a new file in the place of the old one.
        File.WriteAllText(_folder.File("new"), File.ReadAllText(file).Replace("oops", """{"productId":4,"city":"Ulm","price":4}"""));
        File.Replace(_folder.File("new"), file, _folder.File("backup"));
        Assert.Equal([new Sale(4, "Ulm", 4), new Sale(5, "Bonn", 5)], await ReadAsync(run));
    }

    [Fact]
    public async Task RaggedRow_HoldsTheFileUp_UntilItIsCorrected()
    {
        var file = _folder.File("sales.csv");
        File.WriteAllText(file, "product_id,city,price\n1,Ulm,2\n2,Hof,1,234.00\n");
        await using var run = Csv(file);

        Assert.Equal([new Sale(1, "Ulm", 2)], await ReadAsync(run));
        Assert.StartsWith($"Line 3 of {file} has 4 fields", run.Bad?.Error);

        File.WriteAllText(file, "product_id,city,price\n1,Ulm,2\n2,Hof,1234.00\n3,\"Bonn,1\n4,Ulm,1\n");
        Assert.Equal([new Sale(2, "Hof", 1234)], await ReadAsync(run));
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Empty(await ReadAsync(run));
        Assert.StartsWith($"Line 4 of {file} has a quote that", run.Bad?.Error);
    }

    [Fact]
    public async Task Folder_IsReadAsJobsReadATable()
    {
        foreach (var folder in new[] { "city=Ulm", "_temporary/city=Hof" })
        {
            Directory.CreateDirectory(_folder.File(folder));
            File.WriteAllText(_folder.File($"{folder}/a.csv"), "note;product_id;price\n;1;1.234\n;2;2,5\nTotal;3;1.236,5\n");
        }

        await using var run = Csv(_folder.Path);
        Assert.Equal([new Sale(1, "Ulm", 1234)], await ReadAsync(run, 1));
        await run.RestartAsync();
        Assert.Equal([new Sale(2, "Ulm", 2.5m)], await ReadAsync(run));

        File.AppendAllText(_folder.File("city=Ulm/a.csv"), ";3;2.500\n");
        await run.RestartAsync();
        Assert.Equal([new Sale(3, "Ulm", 2500)], await ReadAsync(run));
    }

    [Theory]
    [InlineData("openpyxl.xlsx", 1, 2)]
    [InlineData("sales.csv.zst", 0, 2000)]
    public async Task WorkbookOrZstd_IsReadThroughARestart(string name, int first, int count)
    {
        File.Copy(Path.Combine(Repository.Root, "tests", "data", "pipelines", name), _folder.File(name));
        await using var run = new SourceRun<Key>(() => new CsvFileSource<Key>(
            new(_folder.Path, new() { Sheet = "Sales" }), Options.Create(new ClusterDataOptions()),
            new Logger<CsvFileSource<Key>>(_loggers), _time));

        Assert.Equal([new Key(first)], await ReadAsync(run, 1));
        await run.RestartAsync();
        Assert.Equal(Enumerable.Range(first + 1, count - 1), (await ReadAsync(run)).Select(key => key.Id));
    }

    [Fact]
    public async Task Workbook_WithSeveralSheets_IsWaitedFor_UntilOneIsNamed()
    {
        File.Copy(Path.Combine(Repository.Root, "tests", "data", "pipelines", "openpyxl.xlsx"), _folder.File("a.xlsx"));
        _time.Advance(TimeSpan.FromMinutes(2));
        await using var run = Csv(_folder.Path);

        Assert.Empty(await ReadAsync(run));
        Assert.Contains("Use Sheet in CsvOptions", run.Waiting);
        Assert.Contains(run.Readers, reader => reader.IsBlocked);
    }

    /// <summary>An upgrade finds the position of a source or sink by this text.</summary>
    [Fact]
    public void Descriptions_WithoutNewerOptions_AreStoredAsBefore()
    {
        Assert.Equal(
            """{"Path":"/a","Options":{"Encoding":null,"Separator":null,"HasTitles":true,"DecimalComma":null,"HasLineBreaks":false}}""",
            JsonSerializer.Serialize(new CsvFiles<Key>("/a", new CsvOptions())));
        Assert.Equal("""{"Path":"/a"}""", JsonSerializer.Serialize(new CsvOutput<Key>("/a")));
    }

    [Fact]
    public async Task MissingFolder_IsNamed()
    {
        var error = await Assert.ThrowsAsync<InputException>(() => Lines(_folder.File("gone/*.log")).ReadAsync());
        Assert.Equal(
            $"The folder {_folder.File("gone")} of the input {_folder.File("gone/*.log")} does not exist on this silo. "
                + $"Create it, or mount it under the same path on all silos.",
            error.Message);
    }

    private SourceRun<string> Lines(string path) =>
        new(() =>
            new TextFileSource(new TextFiles(path), Options.Create(new ClusterDataOptions()), new Logger<TextFileSource>(_loggers), _time));

    private sealed record Key(int Id);

    private SourceRun<Sale> Csv(string path) =>
        new(() => new CsvFileSource<Sale>(
            new CsvFiles<Sale>(path), Options.Create(new ClusterDataOptions()), new Logger<CsvFileSource<Sale>>(_loggers), _time));

    /// <summary>Advances the clock so that the source lists its files again, and then reads.</summary>
    private Task<List<T>> ReadAsync<T>(SourceRun<T> run, int limit = int.MaxValue)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        return run.ReadAsync(limit);
    }

    /// <summary>Rotates a log as logrotate does.</summary>
    private static void Rotate(string log, string way)
    {
        for (var age = 40; age > 0; age--)
        {
            foreach (var name in new[] { $"{log}.{age}", $"{log}.{age}.gz" }.Where(File.Exists))
                File.Move(name, name.Replace($".log.{age}", $".log.{age + 1}", StringComparison.Ordinal));
        }

        if (way == "rename")
        {
            File.Move(log, log + ".1");
        }
        else
        {
            File.Copy(log, log + ".1");
            File.WriteAllText(log, "");
        }
    }

    private static void Compress(string file)
    {
        File.WriteAllBytes(file + ".gz", Compressed(File.ReadAllText(file)));
        File.Delete(file);
    }

    private static byte[] Compressed(string text)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(Encoding.UTF8.GetBytes(text));

        return compressed.ToArray();
    }

    internal sealed record Sale(int ProductId, string City, decimal Price);
}
