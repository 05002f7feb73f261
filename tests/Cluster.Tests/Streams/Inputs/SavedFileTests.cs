using System.IO.Compression;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Followed files that people save again, delete, or drop in a form that cannot be read.</summary>
public sealed class SavedFileTests : IDisposable
{
    private const string Three = "amount\n10\n20\n30\n";
    private static readonly string[] Ways = ["in place", "rename", "backup"];
    private readonly SourceFolder _folder = new();

    public SavedFileTests() => File.WriteAllText(Sales, Three);

    public static MatrixTheoryData<string, string> Editors { get; } = new(Ways, ["open", "closed", "stopped"]);

    public static MatrixTheoryData<string, string, string> Corrections { get; } =
        new(Ways, ["open", "closed", "stopped"], ["amount\n10\n2\n30\n", "amount\n1\n20\n30\n"]);

    private string Sales => _folder.File("sales-2026-01-31.csv");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Corrections))]
    public async Task File_SavedWithOtherLines_IsAGap_UntilItIsPutBack(string way, string state, string text)
    {
        await using var run = await StartAsync(state);

        await SaveAsync(run, way, state, text);
        Assert.Empty(await _folder.ReadAsync(run));
        var bad = run.Bad;
        await run.RestartAsync();
        Assert.Empty(await _folder.ReadAsync(run));
        Assert.StartsWith($"The file {Sales} was replaced, and its lines could count twice", bad?.Error);
        Assert.Equal(bad, run.Bad);

        File.WriteAllText(Sales, $"{Three}40\n");
        Assert.Equal([new(40)], await _folder.ReadAsync(run));
        Assert.Null(run.Bad);
    }

    [Theory]
    [MemberData(nameof(Editors))]
    public async Task File_SavedWithMoreLines_GivesOnlyThese(string way, string state)
    {
        await using var run = await StartAsync(state);

        await SaveAsync(run, way, state, $"{Three}40\n");

        Assert.Equal([new(40)], await _folder.ReadAsync(run));
        Assert.Null(run.Bad);
    }

    [Theory]
    [InlineData("in place", 10)]
    [InlineData("in place", 7)]
    [InlineData("rename", 10)]
    [InlineData("rename", 7)]
    public async Task Gap_ThatIsSkipped_GivesTheNewFileOnce(string way, int first)
    {
        await using var run = await StartAsync("open");
        await SaveAsync(run, way, "open", $"amount\n{first}\n8\n");
        await _folder.ReadAsync(run);

        Assert.True(run.Skip());
        Assert.Equal([new(first), new(8)], await _folder.ReadAsync(run));
        await run.RestartAsync();

        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Null(run.Bad);
    }

    [Fact]
    public async Task FirstRecord_ThatIsCorrected_IsNoGap()
    {
        File.WriteAllText(Sales, "amount\nten\n20\n");
        await using var run = _folder.Records<Sale>("*.csv*");
        Assert.Empty(await _folder.ReadAsync(run));

        await run.RestartAsync(() => File.WriteAllText(Sales, Three));

        Assert.Equal(3, (await _folder.ReadAsync(run)).Count);
        Assert.Null(run.Bad);
    }

    [Fact]
    public async Task File_DeletedBeforeItsEnd_IsAGap()
    {
        await using var run = _folder.Records<Sale>("*.csv*");
        await _folder.ReadAsync(run, 1);

        await run.RestartAsync(() => File.Delete(Sales));
        await _folder.ReadAsync(run);

        Assert.Contains("lines that were not read may be lost", run.Bad?.Error);
    }

    [Fact]
    public async Task Name_OfAFileThatWasReadAndDeleted_IsFree()
    {
        await using var run = await StartAsync("closed");
        File.Delete(Sales);
        await _folder.ReadAsync(run);

        File.WriteAllText(Sales, "amount\n5\n");

        Assert.Equal([new(5)], await _folder.ReadAsync(run));
        Assert.Null(run.Bad);
    }

    [Theory]
    [InlineData("b.csv.zip")]
    [InlineData("b.csv.xz")]
    [InlineData("b.csv.gz")]
    [InlineData("hole.csv")]
    public async Task File_ThatCannotBeRead_IsOneBadEvent(string name)
    {
        await using var run = await StartAsync("open");
        File.WriteAllBytes(_folder.File(name), Unreadable(Path.GetExtension(name)));
        _folder.Time.Advance(TimeSpan.FromMinutes(2));

        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Equal(_folder.File(name), run.Bad?.Place);
        Assert.False(run.Skip());
        await run.RestartAsync();
        await _folder.ReadAsync(run);

        Assert.Equal((null, null), (run.Bad, run.Waiting));
        Assert.Single(run.Readers, reader => !reader.HasEnded);
    }

    [Fact]
    public async Task Generation_ThatIsCompressedWithXzAfterItWasRead_IsNoBadEvent()
    {
        var log = _folder.File("app.log");
        File.WriteAllText(log, "one\n");
        await using var run = _folder.Lines("app.log");
        await _folder.ReadAsync(run);
        File.Move(log, $"{log}.1");
        await _folder.ReadAsync(run);

        File.Delete($"{log}.1");
        File.WriteAllBytes($"{log}.2.xz", Unreadable(".xz"));
        _folder.Time.Advance(TimeSpan.FromMinutes(2));
        await _folder.ReadAsync(run);

        Assert.Null(run.Bad);
    }

    private static byte[] Unreadable(string extension)
    {
        using var bytes = new MemoryStream();
        if (extension == ".zip")
        {
            using var zip = new ZipArchive(bytes, ZipArchiveMode.Create);
            using var entry = zip.CreateEntry("b.csv").Open();
            entry.Write("amount\n5\n"u8);
        }
        else if (extension == ".gz")
        {
            using var text = new StreamWriter(new GZipStream(bytes, CompressionLevel.Fastest));
            text.Write($"amount\n{string.Join('\n', Enumerable.Range(0, 50_000))}");
        }

        return extension switch
        {
            ".xz" => [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0],
            ".csv" => [.. new byte[20_000], .. "5\n"u8],
            ".gz" => bytes.ToArray()[..^100],
            _ => bytes.ToArray(),
        };
    }

    private async Task<SourceRun<Sale>> StartAsync(string state)
    {
        var run = _folder.Records<Sale>("*.csv*");
        Assert.Equal(3, (await _folder.ReadAsync(run)).Count);
        _folder.Time.Advance(TimeSpan.FromMinutes(state == "closed" ? 2 : 0));
        await _folder.ReadAsync(run);
        return run;
    }

    private async Task SaveAsync(SourceRun<Sale> run, string way, string state, string text)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows() && (way, state) is ("rename", "open"), "Windows renames no file over an open one.");
        if (state == "stopped")
            await run.RestartAsync(Save);
        else
            Save();

        void Save()
        {
            if (way == "backup")
                File.Move(Sales, $"{Sales}~");

            File.WriteAllText(way == "rename" ? _folder.File(".new") : Sales, text);
            if (way == "rename")
                File.Move(_folder.File(".new"), Sales, overwrite: true);
        }
    }

    private sealed record Sale(int Amount);
}
