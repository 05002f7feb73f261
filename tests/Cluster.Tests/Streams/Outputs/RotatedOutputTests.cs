using System.IO.Compression;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;
using Cluster.Tests.Streams.Inputs;

namespace Cluster.Tests.Streams.Outputs;

/// <summary>Outputs that the real logrotate rotates, also between a crash and the repeated epoch.</summary>
public sealed class RotatedOutputTests : IDisposable
{
    private readonly SourceFolder _folder = new();
    private int _day;

    public static TheoryData<string> Ways { get; } =
        ["create", "nocreate", "copytruncate", "copytruncate, compress, dateext", "create, olddir old, compress", "create, extension .csv"];

    private string Path => _folder.File("out.csv");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1, false)]
    public void IsCopyOf_AKeyFromOutsideLinux_ComparesTicks(int createdSecondsLater, bool isCopy)
    {
        var rotated = new RotatedOutput(Path, DateTime.UnixEpoch.AddYears(56), null);

        Assert.Equal(isCopy, rotated.IsCopyOf(new FileKey(0, rotated.Modified.AddSeconds(createdSecondsLater).Ticks)));
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Output_Rotated_GoesOnWithAHeader(string way)
    {
        var sink = Csv();
        await sink.PublishAsync(1, [1]);
        Rotate(way);
        await sink.PublishAsync(2, [1, 2]);
        Rotate(way);
        await Csv().PublishAsync(2, [1, 2]);
        await Csv().PublishAsync(3, [3]);

        Assert.Equal(["Value\n1\n", "Value\n1\n2\n", "Value\n3\n"], Files());
        Assert.Empty(_folder.Log.Lines);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Epoch_WrittenBeforeACrashAndARotation_IsNotWrittenAgain(string way)
    {
        await Csv().PublishAsync(1, [1]);
        File.AppendAllText(Path, "2\n3\n");
        Rotate(way);
        await Csv().PublishAsync(2, [2, 3]);
        await Csv().PublishAsync(3, [4]);

        Assert.Equal(["Value\n1\n2\n3\n", "Value\n4\n"], Files());
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Epoch_CutByTwoCrashesAndRotations_HasEachResultOnce(string way)
    {
        await Csv().PublishAsync(1, [1]);
        File.AppendAllText(Path, "2\n");
        Rotate(way);

        // A folder with the next marker file's name makes the publisher fail after it has written.
        var obstacle = Directory.CreateDirectory(_folder.File(".out.csv.numbers.0.2.12.published"));
        await Assert.ThrowsAnyAsync<Exception>(() => Csv().PublishAsync(2, [2, 3, 4, 5]));
        obstacle.Delete();
        File.WriteAllText(Path, File.ReadAllText(Path)[..^4]);
        Rotate(way);
        await Csv().PublishAsync(2, [2, 3, 4, 5]);

        Assert.Equal(["Value\n1\n2\n", "Value\n3\n", "Value\n4\n5\n"], Files());
    }

    [Fact]
    public async Task Publisher_ThatWasReplaced_LeavesTheNewFileAlone()
    {
        var replaced = Csv();
        await replaced.PublishAsync(1, [1]);
        await Csv().PublishAsync(2, [2]);
        Rotate("nocreate");
        await Csv().PublishAsync(3, [3, 4]);

        await replaced.PublishAsync(2, [2]);

        Assert.Equal(["Value\n1\n2\n", "Value\n3\n4\n"], Files());
    }

    [Fact]
    public async Task Output_TruncatedJustBeforeAWrite_KeepsNoHole()
    {
        await Csv().PublishAsync(1, [1]);
        Rotate("copytruncate");
        File.WriteAllText(Path, "\0\0\0\0\0\0\0\02\n");

        await Csv().PublishAsync(2, [2]);

        Assert.Equal(["Value\n1\n", "Value\n2\n"], Files());
    }

    [Theory]
    [InlineData(false, "Value\n2\n3\n")]
    [InlineData(true, "Value\n3\n")]
    public async Task Results_WrittenBetweenCopyAndTruncation_AreAddedAgainOrReported(bool isRestarted, string expected)
    {
        var sink = Csv();
        await sink.PublishAsync(1, [1]);
        Rotate("copy, compress");
        await sink.PublishAsync(2, [2]);
        File.WriteAllText(Path, "");
        await (isRestarted ? Csv() : sink).PublishAsync(3, [3]);

        Assert.Equal(["Value\n1\n", expected], Files());
        Assert.Equal(isRestarted, _folder.Log.Lines.Any(line => line.Contains($"{Path}.1.gz lacks")));
    }

    private void Rotate(string way) => Logrotate.Run(Path, way, ++_day);

    private CsvFileSink<int> Csv() =>
        new(new CsvOutput<int>(Path), new StreamOutput("numbers", 0), logger: _folder.Logger<CsvFileSink<int>>());

    private List<string> Files() => [.. Directory.GetFiles(_folder.File(""), "out*", SearchOption.AllDirectories).Select(file =>
    {
        using var bytes = File.OpenRead(file);
        using var text = new StreamReader(file.EndsWith(".gz") ? new GZipStream(bytes, CompressionMode.Decompress) : bytes);
        return text.ReadToEnd();
    }).Order(StringComparer.Ordinal)];
}
