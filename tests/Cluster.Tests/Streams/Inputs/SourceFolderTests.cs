using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Streams;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Tests which files a source matches, and when it lists them.</summary>
public sealed class SourceFolderTests : IDisposable
{
    private readonly SourceFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Open_APartThatWasJustFound_DoesNotListTheFolder()
    {
        File.WriteAllText(_folder.File("a.log"), "one\n");
        var source = _folder.Source("");
        var part = Assert.Single(await source.FindPartsAsync(TestContext.Current.CancellationToken));

        // A dangling symlink makes any listing fail.
        File.CreateSymbolicLink(_folder.File("b.log"), _folder.File("nowhere"));

        Assert.Equal(["one"], await ReadAsync(source, part));
    }

    [Fact]
    public async Task Open_AFileRewrittenSinceTheListing_LeavesItToItsOwnPart()
    {
        File.WriteAllText(_folder.File("a.log"), "one\n");
        var source = _folder.Source("");
        var part = Assert.Single(await source.FindPartsAsync(TestContext.Current.CancellationToken));

        File.WriteAllText(_folder.File("a.log"), "two\n");

        Assert.Empty(await ReadAsync(source, part));
    }

    [Theory]
    [InlineData("in", "in/out.txt", true)]
    [InlineData("in/", "in/below/out.txt", true)]
    [InlineData("in", "link/out.txt", true)]
    [InlineData("link/*.txt", "other/../in/out.txt", true)]
    [InlineData("in/a.txt", "in/a.txt", true)]
    [InlineData("in/a.log", "in/a.log.1", true)]
    [InlineData("**/*.txt", "in/out.txt", true)]
    [InlineData("in/**", "in/below/out.txt", true)]
    [InlineData("in/.*", "in/out.txt", true)]
    [InlineData("in/*.txt.*", "in/out.txt", true)]
    [InlineData("in/*.gz", "in/out.txt", true)]
    [InlineData("in", "input/out.txt", false)]
    [InlineData("in", "in/.results/out.txt", false)]
    [InlineData("in/*.log", "in/out.txt", false)]
    [InlineData("in/*.txt", "in/below/out.txt", false)]
    [InlineData("in/a.txt", "in/out.txt", false)]
    public void Output_ThatAnInputWouldRead_IsRefused(string input, string output, bool isRefused)
    {
        Directory.CreateDirectory(_folder.File("in"));
        if ($"{input} {output}".Contains("link", StringComparison.Ordinal))
        {
            SkipTest.WithoutLinks();
            Directory.CreateSymbolicLink(_folder.File("link"), _folder.File("in"));
        }

        (input, output) = (_folder.File(input), _folder.File(output));
        (object Source, object Sink)[] kinds =
        [
            (new TextFiles(input), new CsvOutput<int>(output)),
            (new CsvFiles<int>(input), new JsonOutput<int>(output)),
            (new JsonFiles<int>(input), new TextOutput(output)),
        ];

        foreach (var (source, sink) in kinds)
        {
            var error = Record.Exception(() => FileLoops.ThrowIfOutputIsRead([new PushedEvents<int>(), source], [sink]));
            Assert.Equal(isRefused, error is ClusterException);
            Assert.True(error is null || (error.Message.Contains(input) && error.Message.Contains(output)), error?.Message);
        }
    }

    private static async Task<List<string>> ReadAsync(IStreamSource<string> source, string part)
    {
        var lines = new List<string>();
        await using var reader = await source.OpenAsync(part, null, TestContext.Current.CancellationToken);
        await reader.ReadAsync(lines, 10, TestContext.Current.CancellationToken);
        return lines;
    }
}
