namespace Cluster.Tests.Streams.Inputs;

/// <summary>Logs that the real logrotate rotates, while a stream reads them or is stopped.</summary>
public sealed class RotatedLogTests : IDisposable
{
    private readonly SourceFolder _folder = new();
    private readonly List<string> _written = [];
    private int _day;

    public static MatrixTheoryData<string, string> Ways { get; } = new(
        [
            "create", "nocreate, compress", "create, compress, delaycompress", "create, dateext, compress", "copytruncate",
            "copytruncate, compress", "create, olddir old", "copytruncate, olddir old", "copytruncate, olddir old, dateext, compress",
            "create, extension .log, compress", "copytruncate, extension .log", "copytruncate, extension .log, dateext",
            "renamecopy, olddir old",
        ],
        ["app.log", "*.log", ""]);

    private string Log => _folder.File("app.log");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Log_RotatedThriceDuringAStop_GivesEachGeneration(string way, string path)
    {
        Write();
        await using var run = _folder.Lines(path);
        var read = await _folder.ReadAsync(run);

        await run.RestartAsync(() => Rotate(way, times: 3));
        read.AddRange(await _folder.ReadAsync(run));
        await run.RestartAsync(() => Rotate(way));
        read.AddRange(await _folder.ReadAsync(run));

        Assert.Equal(_written, read);
        Assert.Null(run.Bad);
    }

    [Theory]
    [InlineData("create", "app.log")]
    [InlineData("copytruncate, olddir old", "")]
    public async Task Generation_HasEnded_AndItsLogHasNot(string way, string path)
    {
        Write();
        await using var run = _folder.Lines(path);
        await _folder.ReadAsync(run);

        Rotate(way);
        await _folder.ReadAsync(run);

        Assert.Equal(
            [(true, "app.log.1"), (false, "app.log")], run.Readers.Select(reader => (reader.HasEnded, Path.GetFileName(reader.Title))));
    }

    [LongestTheory]
    [MemberData(nameof(Ways))]
    public async Task Logs_WithTheSameFirstLine_GiveEachLineOnce(string way, string path)
    {
        await using var run = _folder.Lines(path);
        var read = new List<string>();
        for (var round = 0; round < 5; round++)
        {
            Write("starting");
            Write();
            read.AddRange(round is 1 or 2 ? [] : await _folder.ReadAsync(run));
            Assert.Null(run.Bad);
            Write();
            Logrotate.Run(Log, way, ++_day);
            _folder.Time.Advance(TimeSpan.FromMinutes(round % 2));
            await (round == 2 ? run.RestartAsync() : Task.CompletedTask);
        }

        read.AddRange(await _folder.ReadAsync(run));
        Assert.Equal(_written.Order(), read.Order());
    }

    [Theory]
    [InlineData("old/app.log.1")]
    [InlineData("app.1.log")]
    public async Task Copy_SeenBeforeTheLogIsTruncated_IsNotReadTwice(string copy)
    {
        Write();
        await using var run = _folder.Lines("");
        var read = await _folder.ReadAsync(run);

        Logrotate.Run(Log, copy.StartsWith("old") ? "copy, olddir old" : "copy, extension .log");
        Assert.True(File.Exists(_folder.File(copy)));
        read.AddRange(await _folder.ReadAsync(run));
        File.WriteAllText(Log, "");
        Write();
        read.AddRange(await _folder.ReadAsync(run));

        Assert.Equal(_written, read);
    }

    [Theory]
    [InlineData("copytruncate")]
    [InlineData("create, compress")]
    public async Task Generation_ThatTurnsUpLate_IsNotReadFromItsBeginning(string way)
    {
        Write();
        await using var run = _folder.Lines("");
        var read = await _folder.ReadAsync(run);

        Directory.CreateDirectory(_folder.File(".far"));
        await run.RestartAsync(() => Rotate($"{way}, olddir .far/away"));
        read.AddRange(await _folder.ReadAsync(run));
        Directory.Move(_folder.File(".far/away"), _folder.File("old"));
        read.AddRange(await _folder.ReadAsync(run));

        Assert.Equal(_written, read.Order());
    }

    [Fact]
    public async Task Files_OlderThanTheStreamOrOfOtherLogs_AreLeftAlone()
    {
        Directory.CreateDirectory(_folder.File("other"));
        foreach (var name in new[] { "app.log.1", "app.log.bak", "app-2.log", "other/app.log", "other/app.log.1" })
            File.WriteAllText(_folder.File(name), $"{name}\n");

        File.SetLastWriteTimeUtc(_folder.File("app.log.1"), DateTime.UtcNow.AddDays(-1));
        Rotate("create, compress");
        await using var run = _folder.Lines("app.log");

        Assert.Equal(_written, await _folder.ReadAsync(run));
    }

    [Theory]
    [InlineData("create")]
    [InlineData("copytruncate")]
    public async Task Generation_DeletedDuringAStop_IsAGap(string way)
    {
        Write();
        await using var run = _folder.Lines("app.log");
        await _folder.ReadAsync(run);

        await run.RestartAsync(() => Rotate($"{way}, rotate 1", times: 2));
        var read = await _folder.ReadAsync(run);
        Assert.StartsWith($"The file {Log} was deleted or replaced, and lines that were not read may be lost", run.Bad?.Error);
        Assert.True(run.Skip());
        await run.RestartAsync();
        read.AddRange(await _folder.ReadAsync(run));

        Assert.Equal(_written[^3..], read);
        Assert.Null(run.Bad);
    }

    [Fact]
    public async Task Generation_DeletedAfterItWasRead_IsNoGap()
    {
        Write();
        await using var run = _folder.Lines("app.log");
        for (var round = 0; round < 4; round++)
        {
            await _folder.ReadAsync(run);
            Assert.Null(run.Bad);
            await run.RestartAsync(() => Rotate("create, rotate 1"));
        }
    }

    /// <summary>The old release does not find a copy in another folder, and drops the log from the position.</summary>
    [Fact]
    public async Task Generation_ThatTheOldReleaseForgot_IsNotReadAgain()
    {
        Write();
        await using var run = _folder.Lines("app.log");
        await _folder.ReadAsync(run);

        await run.RestartAsync(() => Logrotate.Run(Log, "copytruncate, olddir old"), stored: _ => "[]");
        Assert.Empty(await _folder.ReadAsync(run));
        await run.RestartAsync();

        Assert.Empty(await _folder.ReadAsync(run));
        Assert.Contains(_folder.Log.Lines, line => line.Contains(_folder.File("old/app.log.1")));
    }

    [Fact]
    public async Task Position_OfTheOldRelease_GoesOnThroughRotations()
    {
        Write();
        await using var run = _folder.Lines("app.log");
        var read = await _folder.ReadAsync(run);

        await run.RestartAsync(() => Rotate("create, compress", times: 2), SourceFolder.AsOldRelease);
        read.AddRange(await _folder.ReadAsync(run));

        Assert.Equal(_written, read);
    }

    private void Write(string? line = null)
    {
        _written.Add(line ?? $"line {_written.Count}");
        File.AppendAllText(Log, $"{_written[^1]}\n");
    }

    private void Rotate(string way, int times = 1)
    {
        for (var i = 0; i < times; i++)
        {
            Write();
            Logrotate.Run(Log, way, ++_day);
            Write();
        }
    }
}
