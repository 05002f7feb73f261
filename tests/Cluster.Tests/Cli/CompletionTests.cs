using System.Diagnostics;
using Cluster.Cli;

namespace Cluster.Tests.Cli;

public sealed class CompletionTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("cluster lo", "logs lock")]
    [InlineData("cluster regi", "register")]
    [InlineData("cluster tra", "transaction")]
    [InlineData("cluster --json locks br", "break breaks")]
    [InlineData("cluster completion ", "bash zsh powershell")]
    [InlineData("cluster logs silo --f", "--follow")]
    [InlineData("cluster wordcount \"a b.txt\" --words u", "unicode")]
    [InlineData("cluster wordcount --out ", "")]
    [InlineData("cluster lock run a -- ls --", "")]
    public async Task Suggest_AfterTheStartOfALine_PrintsWhatCanFollow(string line, string expected)
    {
        using var folder = new TemporaryFolder();

        var run = await CliRun.RunAsync(folder.Path, ["completion", "suggest"], input: line);

        Assert.Equal((ExitCode.Ok, expected), (run.ExitCode, run.Output.Replace('\n', ' ').TrimEnd()));
    }

    [Fact]
    public async Task Script_InBash_CompletesTheResourcesThatExist()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Runs bash.");
        await using var appHost = await FakeAppHost.StartAsync();
        appHost.Resources = [FakeAppHost.Resource("redis") with { Source = "embedded SQLite" }, FakeAppHost.Resource("silo-1", "silo")];
        const string script = """
            cluster() { dotnet exec "$0" "$@"; }
            eval "$(cluster completion bash)"
            COMP_LINE='cluster restart  --no-wait' COMP_POINT=16
            _cluster
            echo "${COMPREPLY[*]}"
            """;

        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", script, typeof(CommandLine).Assembly.Location])
        {
            WorkingDirectory = appHost.Folder,
            RedirectStandardOutput = true,
        })!;

        Assert.Equal("silo-1\n", await bash.StandardOutput.ReadToEndAsync(Cancel));
    }
}
