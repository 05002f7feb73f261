using System.Diagnostics;
using System.Text.Json;
using Cluster.Registers;

namespace Cluster.Programs.Cli;

/// <summary>Tests the CLI from <c>up</c> to <c>down</c>, with real processes.</summary>
public sealed class ClusterCommandTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string Book = Path.Combine(ClusterCommand.Repository, "samples", "data", "text", "kjv-bible.txt");
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-command-").FullName;
    private readonly ClusterCommand _cluster;

    public ClusterCommandTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Looks for processes in /proc and sends signals.");
        _cluster = new ClusterCommand(_folder);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (ClusterCommand.ProcessesOf(_folder).Count > 0)
            await _cluster.RunAsync("down");

        Directory.Delete(_folder, recursive: true);
    }

    [LongestFact]
    public async Task Cluster_FromUpToDown_CountsScalesMakesClientsElsewhereAndLeavesNothingBehind()
    {
        // Use short leases, because the test waits for locks whose holders were killed or disconnected.
        _cluster.Variables["Cluster__Locks__Lease"] = "00:00:03";
        _cluster.Variables["Cluster__Locks__Authority"] = "00:00:02";
        var up = await _cluster.DocumentAsync(
            "up", "--detach", "--embedded", "--no-tour", "--project", ClusterCommand.Built("AppHost", "AppHost.dll"));
        Assert.All(
            up.GetProperty("resources").EnumerateArray(), resource => Assert.Equal("Running", resource.GetProperty("state").GetString()));

        await SilosAreAsync("silo-1", "silo-2", "silo-3");
        await EnvironmentMakesAClientElsewhereAsync();
        await EnvironmentMakesASiloThatJoinsAsync();

        var own = _cluster.DocumentAsync(
            "job", "run", Book, "--assembly", ClusterCommand.Built("samples/OwnJob", "OwnJob.dll"), "--mapper", "OwnJob.LongestLineMapper",
            "--reducer", "OwnJob.GreatestReducer", "--top", "100");
        var count = await _cluster.DocumentAsync("wordcount", Book, "--out", "counts.tsv");
        Assert.Equal(GoldenHash(), count.GetProperty("result").GetProperty("sha256").GetString());
        Assert.Equal(count.GetProperty("result").GetProperty("distinct").GetInt64(), File.ReadLines(Path.Combine(_folder, "counts.tsv"))
            .LongCount());
        Assert.Equal(LongestLines(), (await own).GetProperty("result").GetProperty("top").EnumerateArray()
            .ToDictionary(e => e.GetProperty("key").GetString()!, e => e.GetProperty("value").GetInt64()));

        var scaled = await _cluster.DocumentAsync("scale", "silo", "4");
        Assert.Equal(4, scaled.GetProperty("resources").GetArrayLength());
        await SilosAreAsync("silo-1", "silo-2", "silo-3", "silo-4");

        await _cluster.DocumentAsync("restart", "silo-2");
        await _cluster.DocumentAsync("stop", "silo-4");
        var (logsCode, logs, _) = await _cluster.RunAsync("logs", "silo-1");
        Assert.Equal(0, logsCode);
        Assert.NotEmpty(logs);

        await CommandsRunUnderLocksAsync();
        using var orphan = await StartUnderLockAsync("orphan", "echo started; sleep 90; true");
        await _cluster.DocumentAsync("down");

        // The cluster is unreachable for longer than the lease, so the holder must assume that it has lost the lock.
        await orphan.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.True(orphan.ExitCode == 123, await orphan.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken));
        await NothingIsLeftAsync();
        var (exitCode, _, error) = await _cluster.RunAsync("status");
        Assert.Equal(3, exitCode);
        Assert.Contains("cluster up", error);
    }

    [LongestFact]
    public async Task Backup_RestoredIntoAFreshClusterAndRecovered_RestartsTheSilos_AndRaisesVersionsAndTokens()
    {
        _cluster.Variables["Cluster__Locks__Lease"] = "00:00:03";
        _cluster.Variables["Cluster__Locks__Authority"] = "00:00:02";
        await UpAsync(silos: 1);
        await _cluster.DocumentAsync("register", "set", "color", "red");
        await _cluster.DocumentAsync("backup", "monday.backup");
        var version = (await _cluster.DocumentAsync("register", "set", "color", "blue")).GetProperty("version").GetString()!;
        var token = await TakeTokenAsync();
        await _cluster.DocumentAsync("down");
        await NothingIsLeftAsync();
        Directory.Delete(Path.Combine(_folder, ".cluster"), recursive: true);
        await UpAsync(silos: 3);

        foreach (var command in (string[][])[["restore", "monday.backup"], ["recover", "--yes"]])
        {
            Assert.True((await _cluster.DocumentAsync(command)).GetProperty("isDone").GetBoolean());

            var restored = await _cluster.DocumentAsync("register", "get", "color");
            var (newVersion, newToken) = (restored.GetProperty("version").GetString()!, await TakeTokenAsync());
            Assert.Equal("red", restored.GetProperty("value").GetString());
            Assert.True(RegisterVersion.Parse(newVersion) > RegisterVersion.Parse(version), $"{newVersion} follows {version}");
            Assert.True(newToken > token, $"{newToken} follows {token}");
            (version, token) = (newVersion, newToken);
        }

        var silos = (await _cluster.DocumentAsync("status")).GetProperty("resources").EnumerateArray()
            .Where(resource => resource.GetProperty("name").GetString()!.StartsWith("silo-", StringComparison.Ordinal));
        Assert.Equal([2, 2, 2], silos.Select(silo => silo.GetProperty("restarts").GetInt32()));

        Task UpAsync(int silos) => _cluster.DocumentAsync(
            "up", "--detach", "--embedded", "--no-tour", "--silos", $"{silos}",
            "--project", ClusterCommand.Built("AppHost", "AppHost.dll"));

        async Task<long> TakeTokenAsync()
        {
            var (exitCode, output, error) = await _cluster.RunAsync("lock", "run", "one", "--", "sh", "-c", "echo $CLUSTER_FENCING_TOKEN");
            Assert.True(exitCode == 0, error);
            return long.Parse(output);
        }
    }

    [LongestTheory]
    [InlineData("INT")]
    [InlineData("TERM")]
    public async Task Up_OnATerminal_EndsWithAllItStartedWhenAsked(string signal)
    {
        using var up = _cluster.Start(
            "up", "--embedded", "--no-tour", "--silos", "1", "--json", "--project", ClusterCommand.Built("AppHost", "AppHost.dll"));
        var errors = up.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);

        // Each change is a line of JSON. The signal may arrive while the silo is still starting.
        while (await up.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken).AsTask()
            .WaitAsync(Limit, TestContext.Current.CancellationToken) is { } line)
        {
            var resource = JsonElement.Parse(line);
            if (resource.GetProperty("name").GetString() == "dashboard" && resource.GetProperty("state").GetString() == "Running")
                break;
        }

        Assert.SkipWhen(signal == "INT" && Interrupt.IsIgnoredBy(up.Id), Interrupt.WhyIgnored);
        using var kill = Process.Start("kill", [$"-{signal}", up.Id.ToString()]);
        await up.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(Limit, TestContext.Current.CancellationToken);

        Assert.True(up.ExitCode == 0, await errors);
        await NothingIsLeftAsync();
    }

    [LongestFact]
    public async Task AppHost_StartedByDotnetRun_IsFoundFromTheFolderItWasStartedIn()
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        using var run = new ClusterCommand(_folder, "dotnet").Start(
            "run", "--no-build", "--configuration", configuration, "--project", Path.Combine(ClusterCommand.Repository, "AppHost"), "--",
            "--silos", "1", "--no-tour");
        var errors = run.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        while (await run.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken).AsTask()
            .WaitAsync(Limit, TestContext.Current.CancellationToken) is { } line
            && !line.StartsWith("Dashboard: ", StringComparison.Ordinal))
        {
        }

        await SilosAreAsync("silo-1");
        await _cluster.DocumentAsync("down");
        await run.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(Limit, TestContext.Current.CancellationToken);

        Assert.True(run.ExitCode == 0, await errors);
        await NothingIsLeftAsync();
    }

    [Fact]
    public async Task Up_WithAnOptionThatTheAppHostRefuses_IsExitCode2WithItsMessage()
    {
        var (exitCode, output, error) = await _cluster.RunAsync(
            "up", "--detach", "--silly", "--project", ClusterCommand.Built("AppHost", "AppHost.dll"));

        Assert.Equal(2, exitCode);
        Assert.Empty(output);
        Assert.Contains("--silly", error);
        await NothingIsLeftAsync();
    }

    /// <summary>The variables from <c>env</c> let a client connect from another folder, and find the AppHost.</summary>
    private async Task EnvironmentMakesAClientElsewhereAsync()
    {
        var elsewhere = new ClusterCommand(Path.GetTempPath());
        foreach (var variable in (await _cluster.DocumentAsync("env")).EnumerateObject())
            elsewhere.Variables[variable.Name] = variable.Value.GetString()!;

        var status = await elsewhere.DocumentAsync("status");

        Assert.Equal(JsonValueKind.Object, status.GetProperty("appHost").ValueKind);
        Assert.Equal("silo-1", status.GetProperty("silos")[0].GetProperty("name").GetString());

        // A shell keeps the variables of an earlier run.
        var current = elsewhere.Variables["Orleans__ClusterId"];
        elsewhere.Variables["Orleans__ClusterId"] = $"cluster-{Guid.NewGuid():N}";
        Assert.Equal(current, (await elsewhere.DocumentAsync("env")).GetProperty("Orleans__ClusterId").GetString());

        elsewhere.Variables["Orleans__ClusterId"] = "another";
        Assert.Equal(3, (await elsewhere.RunAsync("down")).ExitCode);
    }

    /// <summary>The variables from <c>env</c> are enough for a separately started silo to join.</summary>
    private async Task EnvironmentMakesASiloThatJoinsAsync()
    {
        var start = new ProcessStartInfo(
            "dotnet", [ClusterCommand.Built("src/Cluster.Node", "Cluster.Node.dll"), "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = _folder,
        };
        foreach (var variable in (await _cluster.DocumentAsync("env")).EnumerateObject())
            start.Environment[variable.Name] = variable.Value.GetString();

        using var silo = Process.Start(start)!;
        try
        {
            await SilosAreAsync("Cluster.Node.1", "silo-1", "silo-2", "silo-3");
        }
        finally
        {
            using var kill = Process.Start("kill", ["-TERM", silo.Id.ToString()]);
            await silo.WaitForExitAsync(CancellationToken.None).WaitAsync(Limit, CancellationToken.None);
        }

        Assert.Equal(0, silo.ExitCode);
        await SilosAreAsync("silo-1", "silo-2", "silo-3");
    }

    /// <summary>
    /// <c>lock run</c> returns the child's exit code and forwards signals to it. After a holder is killed, the next one gets a higher
    /// token.
    /// </summary>
    private async Task CommandsRunUnderLocksAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "sh"), "not the shell of PATH", TestContext.Current.CancellationToken);
        var (exitCode, output, error) = await _cluster.RunAsync(
            "lock", "run", "one", "--", "sh", "-c", "echo $CLUSTER_LOCK_NAME $CLUSTER_FENCING_TOKEN; exit 5");
        Assert.True(exitCode == 5, error);
        Assert.Equal("one", output.Split(' ')[0]);

        using (var signaled = await StartUnderLockAsync("one", "trap 'exit 9' TERM; echo started; while :; do sleep 0.1; done"))
        {
            using var kill = Process.Start("kill", ["-TERM", signaled.Id.ToString()]);
            await signaled.WaitForExitAsync(TestContext.Current.CancellationToken)
                .WaitAsync(Limit, TestContext.Current.CancellationToken);
            Assert.Equal(9, signaled.ExitCode);
        }

        using (var killed = await StartUnderLockAsync("one", "echo started; sleep 600"))
            killed.Kill(entireProcessTree: true);

        var (next, token, _) = await _cluster.RunAsync(
            "lock", "run", "one", "--timeout", "100", "--", "sh", "-c", "echo $CLUSTER_FENCING_TOKEN");
        Assert.Equal(0, next);
        Assert.True(long.Parse(token) > long.Parse(output.Split(' ')[1]));
        Assert.Equal(0, (await _cluster.DocumentAsync("lock", "show", "one")).GetProperty("waiters").GetArrayLength());
    }

    /// <summary>Runs a script under a lock, and returns once it has printed "started".</summary>
    private async Task<Process> StartUnderLockAsync(string name, string script)
    {
        var process = _cluster.Start("lock", "run", name, "--", "sh", "-c", script);
        Assert.Equal("started", await process.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken).AsTask()
            .WaitAsync(Limit, TestContext.Current.CancellationToken));
        return process;
    }

    private static string GoldenHash()
    {
        using var golden = JsonDocument.Parse(
            File.ReadAllBytes(Path.Combine(ClusterCommand.Repository, "tests", "data", "golden", "wordcount.json")));
        return golden.RootElement.GetProperty(
            "files").GetProperty("kjv-bible.txt").GetProperty("W1_ascii").GetProperty("sha256_sorted_counts").GetString()!;
    }

    private static Dictionary<string, long> LongestLines() => File.ReadLines(Book)
        .Where(line => line.Length > 0 && char.IsAsciiLetter(line[0]))
        .GroupBy(line => char.ToLowerInvariant(line[0]))
        .ToDictionary(group => group.Key.ToString(), group => (long)group.Max(System.Text.Encoding.UTF8.GetByteCount));

    /// <summary>Polls, because <c>status</c> can time out waiting for a silo on a busy machine.</summary>
    private async Task SilosAreAsync(params string[] names)
    {
        var since = Stopwatch.GetTimestamp();
        while (true)
        {
            var status = await _cluster.DocumentAsync("status");
            var silos = status.GetProperty("silos");
            if (silos.ValueKind == JsonValueKind.Array
                && silos.EnumerateArray().Select(silo => silo.GetProperty("name").GetString()).SequenceEqual(names))
            {
                return;
            }

            Assert.True(Stopwatch.GetElapsedTime(since) < Limit, $"The silos are not {string.Join(", ", names)}: {status}");
        }
    }

    private async Task NothingIsLeftAsync()
    {
        var since = Stopwatch.GetTimestamp();
        while (ClusterCommand.ProcessesOf(_folder) is { Count: > 0 } left)
        {
            Assert.True(Stopwatch.GetElapsedTime(since) < Limit, $"Still there: {string.Join("; ", left)}");
            await Task.Delay(100, TestContext.Current.CancellationToken);
        }
    }
}
