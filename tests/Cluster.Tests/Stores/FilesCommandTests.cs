using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Stores;

[Collection(nameof(FilesCluster))]
public sealed class FilesCommandTests(FilesCluster cluster) : IDisposable
{
    private static readonly string[] Names = ["a.csv", "b.csv", "in/a.csv", "in/deep/c.txt"];

    private readonly TemporaryFolder _local = new();
    private readonly string _key = Guid.NewGuid().ToString("N");

    private string Stored => cluster.Folder.File($"main/{_key}");

    public void Dispose() => _local.Dispose();

    [LongTheory]
    [InlineData("put a.csv ~/x.csv", "x.csv=a.csv")]
    [InlineData("put a.csv ~/raw/", "raw/a.csv=a.csv")]
    [InlineData("put a.csv b.csv ~", "a.csv=a.csv b.csv=b.csv")]
    [InlineData("put *.csv ~", "a.csv=a.csv b.csv=b.csv")]
    [InlineData("put in ~/x", "x/a.csv=in/a.csv x/deep/c.txt=in/deep/c.txt")]
    public async Task Put_AlsoWhenRepeated_PlacesTheFiles(string line, string expected)
    {
        Array.ForEach([.. Names, "in/.cluster/stores.json"], name => _local.Write(name, name));

        Assert.Contains($" -> store://main/{_key}/", (await RunAsync(line)).Output, StringComparison.Ordinal);
        var again = await RunAsync($"{line} --json");

        Assert.Equal(expected, Contents(Stored));
        Assert.Equal(expected.Split(' ').Length, again.Document.GetArrayLength());
    }

    [LongTheory]
    [InlineData("get ~/in/a.csv", "a.csv=in/a.csv")]
    [InlineData("get ~/a.csv x.csv", "x.csv=a.csv")]
    [InlineData("get ~/a.csv ~/b.csv out", "out/a.csv=a.csv out/b.csv=b.csv")]
    [InlineData("get ~/b*.csv out", "out/b.csv=b.csv")]
    [InlineData("get ~/in", "in/a.csv=in/a.csv in/deep/c.txt=in/deep/c.txt")]
    [InlineData("get ~/in/ out", "out/a.csv=in/a.csv out/deep/c.txt=in/deep/c.txt")]
    public async Task Get_PlacesTheFiles(string line, string expected)
    {
        FillStore();

        await RunAsync(line);

        Assert.Equal(expected, Contents(_local.Path));
    }

    [LongTheory]
    [InlineData("rm ~/a.csv ~/*", "in/a.csv=in/a.csv in/deep/c.txt=in/deep/c.txt")]
    [InlineData("rm -r ~/in --json", "a.csv=a.csv b.csv=b.csv")]
    public async Task Remove_DeletesOnlyWhatWasNamed(string line, string left)
    {
        FillStore();

        await RunAsync(line);

        Assert.Equal(left, Contents(Stored));
    }

    [LongFact]
    public async Task List_ShowsStoresFoldersAndFiles()
    {
        FillStore();

        Assert.Equal("store://archive/ (read-only)\nstore://main/\n", (await RunAsync("ls")).Output.ReplaceLineEndings("\n"));
        Assert.Contains($"5 B  store://main/{_key}/a.csv", (await RunAsync("ls ~")).Output, StringComparison.Ordinal);
        Assert.True((await RunAsync("ls ~ --json")).Document[2].GetProperty("isFolder").GetBoolean());
        Assert.Equal(Names.Length, (await RunAsync("ls ~ -r --json")).Document.GetArrayLength());
    }

    [LongTheory]
    [InlineData("put a.csv", ExitCode.Usage, "a path in a store last")]
    [InlineData("put a.csv missing.csv ~/new/", ExitCode.Usage, "missing.csv' does not exist")]
    [InlineData("put a.csv in/a.csv ~/new/", ExitCode.Usage, "would become")]
    [InlineData("put a.csv b.csv ~/a.csv", ExitCode.Usage, "is a file")]
    [InlineData("get ~/a.csv ~/in/a.csv out", ExitCode.Usage, "would become")]
    [InlineData("get a.csv", ExitCode.Usage, "is not in a store")]
    [InlineData("ls ~/missing", ExitCode.Failed, "No file matches")]
    [InlineData("rm ~/a.csv ~/in", ExitCode.Usage, "--recursive")]
    [InlineData("rm ~/a.csv ~/missing", ExitCode.Failed, "No file matches")]
    public async Task Mistake_IsNamed_AndChangesNothing(string line, int exitCode, string message)
    {
        FillStore();
        Array.ForEach(Names, name => _local.Write(name, name));
        var before = Contents(Stored);

        Assert.Contains(message, (await RunAsync(line, exitCode)).Error, StringComparison.Ordinal);

        Assert.Equal((before, before), (Contents(Stored), Contents(_local.Path)));
    }

    private static string Contents(string folder) => string.Join(' ', Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .Select(file => $"{Path.GetRelativePath(folder, file).Replace('\\', '/')}={File.ReadAllText(file)}").Order(StringComparer.Ordinal));

    private void FillStore() => Array.ForEach(Names, name => cluster.Folder.Write($"main/{_key}/{name}", name));

    /// <summary>Runs <c>cluster files</c>. A tilde stands for this test's folder in the store.</summary>
    private async Task<CliRun> RunAsync(string line, int exitCode = ExitCode.Ok)
    {
        await using var appHost = await FakeAppHost.StartAsync();
        var run = await CliRun.RunAsync(
            _local.Path,
            ["files", .. line.Replace("~", $"store://main/{_key}", StringComparison.Ordinal).Split(' '), "--data", appHost.Folder],
            (_, _, _) => Task.FromResult(new ClusterConnection(cluster.Client)));
        Assert.True(run.ExitCode == exitCode, run.ToString());
        return run;
    }
}
