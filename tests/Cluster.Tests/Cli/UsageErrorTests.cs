using Cluster.Cli;

namespace Cluster.Tests.Cli;

/// <summary>Tests how the CLI reports typos.</summary>
public sealed class UsageErrorTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("wordcuont book.txt", "There is no command 'cluster wordcuont'", "Did you mean 'cluster wordcount'?")]
    [InlineData("jobs shwo x", "There is no command 'cluster jobs shwo'", "Did you mean 'cluster jobs show'?")]
    [InlineData("backups lsit", "There is no command 'cluster backups lsit'", "Did you mean 'cluster backups list'?")]
    [InlineData("logs silo --tial 5", "There is no option --tial", "Did you mean '--tail'?")]
    [InlineData("logs silo --tial=5", "There is no option --tial", "Did you mean '--tail'?")]
    [InlineData("logs --folow silo", "There is no option --folow", "Did you mean '--follow'?")]
    [InlineData("status --jsno", "There is no option --jsno", "Did you mean '--json'?")]
    [InlineData("wordcount . --tpo 3", "There is no option --tpo", "Did you mean '--top'?")]
    [InlineData("lock run nightly --timout 0 -- true", "There is no option --timout", "Did you mean '--timeout'?")]
    [InlineData("lock show --colour", "There is no option --colour", "Put -- before")]
    public async Task Word_Misspelt_SuggestsTheClosestMatch(string line, string expected, string question)
    {
        var run = await CliRun.RunAsync(_folder.Path, line.Split(' '));

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Contains(expected, run.Error);
        Assert.Contains(question, run.Error);
        Assert.Empty(run.Output);
    }

    [Theory]
    [InlineData("register set note --later")]
    [InlineData("register set note -- --ttl")]
    [InlineData("register set balance -5")]
    [InlineData("register get -- --odd-name")]
    [InlineData("lock run sync rsync --archive a b")]
    [InlineData("lock run sync -- rsync --timout a b")]
    public async Task Dash_BeforeATextOrInTheCommandToRun_IsNoOption(string line)
    {
        await using var appHost = await FakeAppHost.StartAsync();

        var run = await CliRun.RunAsync(appHost.Folder, line.Split(' '));

        Assert.Equal(ExitCode.NoCluster, run.ExitCode);
        Assert.Contains("no silo in this test", run.Error);
    }

    [Theory]
    [InlineData("siol", "'silo'")]
    [InlineData("rediss", "'redis'")]
    public async Task Resource_Misspelt_SuggestsTheClosestMatch(string name, string meant)
    {
        await using var appHost = await FakeAppHost.StartAsync();
        (appHost.Refusal, appHost.RefusalStatus) = ("There is no such resource.", 404);

        var run = await CliRun.RunAsync(appHost.Folder, ["stop", name]);
        var scale = await CliRun.RunAsync(appHost.Folder, ["scale", name, "3"]);

        Assert.Equal((ExitCode.Failed, ExitCode.Failed), (run.ExitCode, scale.ExitCode));
        Assert.Contains($"There is no such resource. Did you mean {meant}?", run.Error);
        Assert.Contains($"There is no such resource. Did you mean {meant}?", scale.Error);
    }

    [Theory]
    [InlineData("silo", new[] { "silo", "silo-1" }, new string[0])]
    [InlineData("silo-9", new[] { "silo-1", "silo-2" }, new string[0])]
    [InlineData("--verb", new[] { "--verbose", "--version" }, new[] { "--verbose" })]
    [InlineData("dashborad", new[] { "dashboard", "tour" }, new[] { "dashboard" })]
    [InlineData("tx", new[] { "up", "env" }, new string[0])]
    public void Near_FindsSlipsOnly(string word, string[] known, string[] expected) => Assert.Equal(expected, Spelling.Near(word, known));
}
