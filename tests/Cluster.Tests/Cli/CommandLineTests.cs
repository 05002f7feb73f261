using System.Diagnostics;
using Cluster.Cli;
using Cluster.LocalHosting.Control;

namespace Cluster.Tests.Cli;

public sealed class CommandLineTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("frobnicate", "There is no command 'cluster frobnicate'")]
    [InlineData("lock", "'cluster lock' needs a command: run, list, show, break, breaks")]
    [InlineData("completion", "needs a command: bash, zsh, powershell.")]
    [InlineData("scale silo", "N is missing")]
    [InlineData("scale silo many", "N many is not an integer from 0 to 1000")]
    [InlineData("scale silo -1", "N -1 is not an integer")]
    [InlineData("logs silo --tail x", "--tail x is not an integer")]
    [InlineData("down --timeout 0", "--timeout 0 is not an integer from 1 to 86400")]
    [InlineData("wordcount", "PATH is missing")]
    [InlineData("wordcount . --top 10001", "--top 10001 is not an integer from 0 to 10000")]
    [InlineData("wordcount . --words letters", "--words letters is not one of ascii, ")]
    [InlineData("wordcount . --format xml", "--format xml is not one of json, tsv")]
    [InlineData("wordcount . --split-size 1k", "64KiB to 1GiB")]
    [InlineData("wordcount . --partitions 0", "--partitions 0 is not an integer from 1 to 1024")]
    [InlineData("job run . --mapper M --reducer R", "--assembly")]
    [InlineData("job run . --assembly A --mapper M --reducer R --set nothing", "KEY=VALUE")]
    [InlineData("jobs show", "ID is missing")]
    [InlineData("lock run", "NAME is missing")]
    [InlineData("lock run a", "COMMAND is missing")]
    [InlineData("lock run a --timeout -1 -- b", "--timeout -1 is not an integer from 0 to 86400")]
    [InlineData("lock run a --permits 2 -- b", "--permits needs --limit")]
    [InlineData("lock run a --limit 2 --permits 3 -- b", "--permits 3 exceeds --limit 2")]
    [InlineData("lock run a --limit 2 --shared -- b", "Use only one of them")]
    [InlineData("lock break a", "--reason TEXT is missing")]
    [InlineData("tx list --limit 0", "--limit 0 is not an integer from 1 to 10000")]
    [InlineData("lock list --limit 0", "--limit 0 is not an integer from 1 to 100000")]
    [InlineData("up --silos 0", "--silos 0 is not an integer from 1 to 32")]
    [InlineData("register show a --type number", "--type number is not one of counter, growOnlyCounter, map")]
    [InlineData("logs silo --tail", "--tail needs N")]
    [InlineData("register set note back at noon", "Unexpected argument 'at' for 'cluster register set'")]
    [InlineData("env --shell tcsh", "--shell tcsh is not one of fish, posix, powershell")]
    public async Task Usage_Wrong_IsReportedWithExitCode2(string line, string expected)
    {
        var run = await CliRun.RunAsync(_folder.Path, line.Split(' '));

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Contains(expected, run.Error);
        Assert.Contains("--help", run.Error);
        Assert.Empty(run.Output);
    }

    [Fact]
    public async Task Argument_ThatBeginsWithAt_IsNoListOfArguments()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        File.WriteAllText(Path.Combine(appHost.Folder, "@todo.txt"), "two words");
        File.WriteAllText(Path.Combine(appHost.Folder, "todo.txt"), "--frobnicate");

        // The arguments are accepted: the command fails only when it looks for a silo.
        Assert.Equal(ExitCode.NoCluster, (await CliRun.RunAsync(appHost.Folder, ["wordcount", "@todo.txt"])).ExitCode);
    }

    [Fact]
    public async Task Output_WhoseReaderHasEnded_EndsTheCommand()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Looks at a Unix pipe.");
        await using var appHost = await FakeAppHost.StartAsync();
        appHost.Logs = [.. Enumerable.Range(0, 10_000).Select(i => new LogLine(DateTimeOffset.UnixEpoch, "silo-1", false, $"line {i}"))];
        using var logs = Process.Start(
            new ProcessStartInfo("dotnet", ["exec", typeof(CommandLine).Assembly.Location, "logs", "silo-1", "--follow"])
            {
                WorkingDirectory = appHost.Folder,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        try
        {
            Assert.Equal("line 0", await logs.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
            logs.StandardOutput.Close();
            await logs.WaitForExitAsync(TestContext.Current.CancellationToken)
                .WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);

            Assert.Equal(
                ("", ExitCode.Ok), (await logs.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken), logs.ExitCode));
        }
        finally
        {
            logs.Kill();
        }
    }

    [Fact]
    public async Task Usage_WrongWithJson_IsOneDocumentOnStderr()
    {
        var run = await CliRun.RunAsync(_folder.Path, ["scale", "silo", "many", "--json"]);

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Empty(run.Output);
        Assert.Equal("usage", run.ErrorDetail.GetProperty("kind").GetString());
        Assert.Equal(ExitCode.Usage, run.ErrorDetail.GetProperty("exitCode").GetInt32());
    }

    [Theory]
    [InlineData("status")]
    [InlineData("scale silo 3")]
    [InlineData("logs silo")]
    [InlineData("start silo-1")]
    [InlineData("stop silo-1")]
    [InlineData("restart silo-1")]
    [InlineData("down")]
    [InlineData("env")]
    [InlineData("jobs")]
    [InlineData("jobs show 1")]
    [InlineData("jobs cancel 1")]
    [InlineData("lock list")]
    [InlineData("lock run a -- b")]
    [InlineData("wordcount .")]
    public async Task Cluster_Absent_IsReportedWithExitCode3(string line)
    {
        var run = await CliRun.RunAsync(
            _folder.Path, line.Split(' '), (location, _, _) => throw new InvalidOperationException($"must not connect to {location}"));

        Assert.Equal(ExitCode.NoCluster, run.ExitCode);
        Assert.Contains("cluster up", run.Error);
        Assert.Contains("--data", run.Error);
        Assert.Empty(run.Output);
    }

    [Fact]
    public async Task Data_NamesNoDataFolder_IsReportedWithExitCode3()
    {
        var run = await CliRun.RunAsync(_folder.Path, ["status", "--data", "elsewhere"]);

        Assert.Equal(ExitCode.NoCluster, run.ExitCode);
        Assert.Contains(Path.Combine(_folder.Path, "elsewhere"), run.Error);
        Assert.Contains("apphost.json", run.Error);
    }

    [Theory]
    [InlineData("status")]
    [InlineData("up")]
    public async Task Data_NamesAFile_IsReportedWithExitCode2(string command)
    {
        _folder.Write("notes.txt");
        _folder.Write("My.AppHost.csproj");
        _folder.Write("AppHost.cs", "ClusterApplication.CreateBuilder(args);");

        var run = await CliRun.RunAsync(_folder.Path, [command, "--data", "notes.txt"]);

        Assert.Equal(ExitCode.Usage, run.ExitCode);
        Assert.Contains("--data notes.txt is a file", run.Error);
    }

    [Fact]
    public async Task Help_OfACommand_EndsWithExamplesAndExitCodes()
    {
        var run = await CliRun.RunAsync(_folder.Path, ["wordcount", "--help"]);

        Assert.Equal(ExitCode.Ok, run.ExitCode);
        Assert.Contains("cluster wordcount <PATH>...", run.Output);
        Assert.Contains("--stop-words en", run.Output);
        Assert.Contains("130  canceled", run.Output);
    }

    [Fact]
    public async Task Help_OfTheRoot_ListsTheCommandsInGroups()
    {
        var help = (await CliRun.RunAsync(_folder.Path, ["--help"])).Output.ReplaceLineEndings("\n");

        Assert.Contains("\nRun a cluster:\n  up  ", help);
        Assert.Matches(@"\nWork with data:\n(  .*\n)*  tables +Lists the tables and views\.\n", help);
        Assert.Contains("--json", help);
        Assert.DoesNotContain("Commands:", help);
    }

    [Theory]
    [InlineData("locks list", "lock list")]
    [InlineData("registers get", "register get")]
    [InlineData("transactions list", "tx list")]
    [InlineData("stream list", "streams list")]
    [InlineData("job show", "jobs show")]
    [InlineData("job run", "jobs run")]
    [InlineData("learning model", "learning models")]
    [InlineData("backup list", "backups list")]
    [InlineData("--data backup backup --verbose restore a b --as=c", "backups restore")]
    [InlineData("backup ./list", "backup <FILE>")]
    public async Task Noun_SingularOrPlural_SelectsTheSameCommand(string typed, string command) =>
        Assert.Contains($"  cluster {command} ", (await CliRun.RunAsync(_folder.Path, [.. typed.Split(' '), "--help"])).Output);

    [Fact]
    public async Task Help_OfAnOption_NamesItsDefaultOnceAndAsItIsTyped()
    {
        var register = await CliRun.RunAsync(_folder.Path, ["register", "set", "--help"]);
        var words = await CliRun.RunAsync(_folder.Path, ["wordcount", "--help"]);

        Assert.Contains("Default: strong.\n", register.Output.ReplaceLineEndings("\n"));
        Assert.DoesNotContain("LevelChoice", register.Output);
        Assert.Contains("[default: ascii]", words.Output);
    }

    [Fact]
    public async Task Version_WithJson_NamesVersionAndRuntime()
    {
        var run = await CliRun.RunAsync(_folder.Path, ["version", "--json"]);

        Assert.Equal(ExitCode.Ok, run.ExitCode);
        Assert.Equal(VersionCommand.Current, run.Document.GetProperty("version").GetString());
        Assert.StartsWith(".NET", run.Document.GetProperty("runtime").GetString());
    }

    [Fact]
    public async Task Failure_Unexpected_ShowsItsTraceOnlyWhenAsked()
    {
        await using var appHost = await FakeAppHost.StartAsync();
        Task<CliRun> Run(params string[] args) => CliRun.RunAsync(appHost.Folder, args, (_, _, _) => throw new FormatException("planted"));

        var plain = await Run("jobs");
        var verbose = await Run("jobs", "--verbose");

        Assert.Equal(ExitCode.Failed, plain.ExitCode);
        Assert.Contains("planted", plain.Error);
        Assert.DoesNotContain("   at ", plain.Error);
        Assert.Contains("   at ", verbose.Error);
    }
}
