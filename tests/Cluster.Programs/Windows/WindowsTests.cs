using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Cluster.LocalHosting.Servers;
using Cluster.Programs.Cli;

namespace Cluster.Programs.Windows;

/// <summary>Uses the packages as a developer on Windows does, under Wine.</summary>
[SupportedOSPlatform("linux")]
public sealed partial class WindowsTests(PackagesUnderWine packages) : IClassFixture<PackagesUnderWine>, IAsyncLifetime
{
    private const string Cities = "('Paris', 1), ('paris', 2), ('a:b', 3), ('CON', 4), ('Ltd.', 5), ('Zürich 中', 6)";

    private static readonly string Penguins = Path.Combine(Repository.Root, "tests", "data", "learning", "penguins.csv");

    private string _folder = "";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterCommand Windows => new(_folder, packages.WindowsCli);

    private ClusterCommand Linux => field ??= new(_folder, packages.LinuxCli);

    public async ValueTask InitializeAsync() => _folder = await packages.NewFolderAsync();

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(Path.Combine(_folder, ".cluster", "apphost.json")) && (await Windows.RunAsync("down")).ExitCode != 0)
            await Linux.RunAsync("down");
    }

    [LongestFact]
    public async Task Tour_RunsToItsEnd_AndTheClusterScalesBacksUpAndRestores()
    {
        await Windows.DocumentAsync("up", "--detach");

        var tour = await Eventually.GivesAsync(
            async () => (await Windows.RunAsync("logs", "tour")).Output, text => Regex.IsMatch(text, "Try next:|The tour ends here"));
        Assert.True(tour.Contains("Try next:", StringComparison.Ordinal), tour);
        Assert.Contains("Its partition for Biscoe has 168 penguins.", tour);
        Assert.Contains("A stream counted the words of a text while it grew: 121,567.", tour);
        await Windows.DocumentAsync("scale", "silo", "4");
        await Windows.DocumentAsync("register", "set", "größe", "kept");
        await Windows.DocumentAsync("backup", @".\my backup");
        await Windows.DocumentAsync("down");
        await NoProcessIsLeftAsync();

        Directory.Delete(Path.Combine(_folder, ".cluster"), recursive: true);
        await Windows.DocumentAsync("up", "--detach", "--no-tour");
        await Windows.DocumentAsync("restore", "my backup");
        Assert.Equal("kept", (await Windows.DocumentAsync("register", "get", "größe")).GetProperty("value").GetString());
    }

    /// <summary>PowerShell itself runs on Linux here, because it prints nothing under Wine 8.</summary>
    [LongestFact]
    public async Task Tutorial_InPowerShell_PrintsWhatThePageShows()
    {
        var shell = MachineServers.FindExecutable("pwsh");
        Assert.SkipWhen(shell is null, "It needs pwsh on the PATH.");
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "start", "tutorial.md"), Token);
        var blocks = Block().Matches(page).ToLookup(block => block.Groups["kind"].Value, block => block.Groups["text"].Value);
        var commands = Block().Matches(page).Where(block => block.Groups["kind"].Value is "sh" or "powershell")
            .Where(block => !block.Groups["other"].Success).Select(block => block.Groups["text"].Value);
        Directory.CreateDirectory(Path.Combine(_folder, "..", "Penguins"));
        Copy(Penguins, "tests/data/learning/penguins.csv");
        Copy(packages.WindowsCli, "src/Cluster.Cli/bin/Debug/net11.0/Cluster.Cli");

        // Wine has no SDK, so the page's program is built here.
        var program = await packages.BuildAsync("Penguins", blocks["csharp"].Single());
        await File.WriteAllTextAsync(Path.Combine(_folder, "tutorial.ps1"), $$"""
            $ErrorActionPreference = 'Stop'
            $PSNativeCommandUseErrorActionPreference = $true
            function dotnet { if ($args[0] -eq 'run') { & '{{program}}' $args[-1] } }
            function Stop-Process { & '{{packages.Kill}}' @args }
            {{string.Concat(commands).Replace("cluster down", "cluster env | Invoke-Expression; cluster down --data $env:CLUSTER_DATA")}}
            """, Token);

        var (exitCode, output, error) = await new ClusterCommand(_folder, shell).RunAsync("-NoProfile", "-File", "tutorial.ps1");

        output = output.ReplaceLineEndings("\n");
        Assert.True(exitCode == 0, output + error);
        Assert.All(blocks["text"], expected => Assert.Contains(expected, output));
        Assert.Matches(@"(?m)^silo-2 +Running +\S+ +\d+ +[\d.]+ s +1 ", output);
        var tokens = Regex.Match(output, @"(?s)first: (\d+).*second: (\d+)").Groups;
        Assert.True(long.Parse(tokens[1].Value, null) < long.Parse(tokens[2].Value, null), output);
    }

    [LongestFact]
    public async Task DataFolder_GoesFromLinuxToWindowsAndBack_ThroughAKillOfAllSilos()
    {
        await Linux.DocumentAsync("up", "--detach", "--no-tour");
        await Linux.DocumentAsync("register", "set", "by", "Linux");
        await Linux.DocumentAsync("files", "put", Penguins, "store://main/penguins.csv");
        await Linux.DocumentAsync("learning", "fit", "store://main/penguins.csv", "--target", "species", "--publish", "penguins");
        string[] predict = ["learning", "predict", "penguins", "flipper_length_mm=225", "island=Biscoe"];
        var predicted = (await Linux.DocumentAsync(predict)).GetRawText();
        await SqlAsync(Linux, "CREATE TABLE con PARTITIONED BY (city) AS SELECT 'Oslo' AS city, 100 AS n");
        await SqlAsync(Linux, "CREATE STREAM total AS SELECT sum(n)::INT AS n FROM follow_table('con')");
        await TotalIsAsync(Linux, 100);
        await Linux.DocumentAsync("down");

        await Windows.DocumentAsync("up", "--detach", "--no-tour");
        Assert.Equal("Linux", (await Windows.DocumentAsync("register", "get", "by")).GetProperty("value").GetString());
        Assert.Equal(predicted, (await Windows.DocumentAsync(predict)).GetRawText().ReplaceLineEndings("\n"));
        await SqlAsync(Windows, $"INSERT INTO con VALUES {Cities}");
        await Windows.DocumentAsync("register", "set", "by", "Windows");
        var silos = (await Windows.DocumentAsync("status")).GetProperty("resources").EnumerateArray()
            .Where(resource => resource.GetProperty("name").GetString()!.StartsWith("silo-", StringComparison.Ordinal))
            .Select(silo => silo.GetProperty("processId").GetRawText()).ToArray();
        Assert.Equal((3, 0), (silos.Length, (await new ClusterCommand(_folder, packages.Kill).RunAsync(silos)).ExitCode));
        await TotalIsAsync(Windows, 121);
        await SqlAsync(Windows, $"INSERT INTO con VALUES {Cities}");
        await Windows.DocumentAsync("down");

        await Linux.DocumentAsync("up", "--detach", "--no-tour");
        Assert.Equal("Windows", (await Linux.DocumentAsync("register", "get", "by")).GetProperty("value").GetString());
        await TotalIsAsync(Linux, 142);
        var read = await Python.RunAsync(
            "import deltalake, json, sys; rows = deltalake.DeltaTable(sys.argv[1]).to_pyarrow_table().sort_by('n').to_pylist(); "
            + "print(json.dumps(', '.join(f\"('{row['city']}', {row['n']})\" for row in rows[:-1:2])), flush=True)",
            Path.Combine(_folder, ".cluster", "files", "tables", "con-2"));
        Assert.Equal(Cities, read.GetString());
    }

    [LongestFact]
    public async Task WindowsClient_OfLinuxSilosWithoutIcu_UsesItsOwnTimeZoneAndTheirPaths()
    {
        var times = Path.Combine(_folder, "times.txt");
        await File.WriteAllLinesAsync(times, ["2026-07-01T21:30Z", "2026-07-01T22:30Z", "2026-07-09T00:00Z"], Token);
        var client = await packages.BuildAsync("Days", """
            using Cluster;
            using Cluster.Streams;

            System.Globalization.CultureInfo.CurrentCulture = System.Globalization.CultureInfo.InvariantCulture;
            await using var cluster = await ClusterClient.ConnectAsync();
            Console.WriteLine(await cluster.Data.ReadText(args[0]).CountAsync());
            await cluster.Streams.From(new TextFiles(args[0])).WithTime(line => DateTimeOffset.Parse(line), TimeSpan.Zero)
                .TumblingWindow(TimeSpan.FromDays(1), TimeZoneInfo.FindSystemTimeZoneById("W. Europe Standard Time"))
                .GroupBy(_ => 0).Select(g => new { g.LocalStart.Day, Events = g.Count() }).ToView("days").StartAsync("days");
            """);
        Linux.Variables["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1";
        await Linux.DocumentAsync("up", "--detach", "--no-tour", "--silos", "1");

        var run = await new ClusterCommand(_folder, client).RunAsync(times);

        Assert.Equal((0, "3", ""), (run.ExitCode, run.Output.Trim(), run.Error));
        await Eventually.GivesAsync(
            () => Linux.RunAsync("sql", "--csv", "SELECT Day, Events FROM days WHERE Day < 9 ORDER BY Day"),
            days => days.Output.ReplaceLineEndings(" ").EndsWith("1,1 2,1 ", StringComparison.Ordinal));
    }

    [LongestFact]
    public async Task CtrlC_StopsTheClusterInOrder_AndLeavesNoProcess()
    {
        // The program script gives the CLI a terminal.
        using var up = new ClusterCommand(_folder, "script")
            .Start("-qec", $"exec '{packages.WindowsCli}' up --no-tour --plain", "/dev/null");
        while (await up.StandardOutput.ReadLineAsync(Token) is { } line && !line.Contains("everything", StringComparison.Ordinal))
        {
        }

        await File.WriteAllTextAsync(Path.Combine(_folder, "show.cmd"), "@echo %~2 %CLUSTER_LOCK_NAME%> seen\r\n@exit /b 7\r\n", Token);
        Assert.Equal(7, (await Windows.RunAsync("lock", "run", "one", "--", @".\show", "a&b", "two words")).ExitCode);
        Assert.Equal("two words one", (await File.ReadAllTextAsync(Path.Combine(_folder, "seen"), Token)).Trim());
        Assert.Equal(126, (await Windows.RunAsync("lock", "run", "one", "--", @".\show", "%PATH%")).ExitCode);
        await SqlAsync(Windows, "SELECT 'a worker starts'");
        await up.StandardInput.WriteAsync('\x03');

        Assert.Contains("Stopped.", Regex.Replace(await up.StandardOutput.ReadToEndAsync(Token), @"\e\[[?\d;]*\w", ""));
        await NoProcessIsLeftAsync();
    }

    [LongestFact]
    public async Task DetachedStart_OnABusyPort_SaysWhy()
    {
        var port = FreePorts.Take(1)[0];
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();

        var (exitCode, _, error) = await Windows.RunAsync("up", "--detach", "--port", $"{port}");

        Assert.Equal(1, exitCode);
        Assert.Contains($"Port {port} is in use", error);
    }

    private static async Task SqlAsync(ClusterCommand cluster, string statement)
    {
        var (exitCode, _, error) = await cluster.RunAsync("sql", statement);
        Assert.True(exitCode == 0, error);
    }

    private static async Task TotalIsAsync(ClusterCommand cluster, int total) => await Eventually.GivesAsync(
        () => cluster.RunAsync("sql", "--csv", "FROM total"), run => run.Output.ReplaceLineEndings(" ") == $"n {total} ");

    /// <summary>Silos and workers run from the unpacked tool, which lies beside the scripts.</summary>
    private Task NoProcessIsLeftAsync() => Eventually.TrueAsync(
        () => !ClusterCommand.ProcessesOf(Path.GetFileName(Path.GetDirectoryName(packages.LinuxCli))!)
            .Any(command => command.Contains("dotnet.exe", StringComparison.Ordinal)),
        "all processes have ended");

    private void Copy(string file, string name)
    {
        var target = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        File.Copy(file, target);
    }

    /// <summary>A code block. The group "other" matches if a form for PowerShell follows it.</summary>
    [GeneratedRegex(@"```(?<kind>\w+)\n(?<text>[^`]*)```(?=(?<other>\s*```powershell)?)")]
    private static partial Regex Block();
}
