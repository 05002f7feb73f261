using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using Cluster.Backup;
using Cluster.Programs.Cli;
using Cluster.Sagas;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Released;

/// <summary>Tests compatibility with earlier releases: their programs still work, and their stored data is still readable.</summary>
public sealed class ReleasedProgramTests
{
    private static readonly string Program = NodeAssembly.Of("tests", "Cluster.Released");
    private static readonly string SecondProgram = NodeAssembly.Of("tests", "Cluster.Released2");

    /// <summary>Makes the silos load the program's sagas.</summary>
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["Cluster__Sagas__Assemblies__0"] = Path.Combine(Path.GetDirectoryName(Program)!, "Trips.dll"),
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task DataFolder_WrittenByTheFirstRelease_HasEverythingStillAfterARestart()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, Token, Settings, Unpack("format1.tar.gz"));
        Assert.True(File.Exists(Path.Combine(silos.Folder, "storage-format")));

        await RunAsync(silos, "check");
        await FindSagaAsync(silos);
        await silos.RestartAllAsync(TestContext.Current.CancellationToken);
        await RunAsync(silos, "check");
    }

    [Fact]
    public async Task Program_WrittenForTheFirstRelease_StoresAndFindsEverything()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, TestContext.Current.CancellationToken, Settings);

        await RunAsync(silos, "fill");
    }

    [Fact]
    public async Task SilosAndClients_OfTheFirstRelease_WorkBesideNewOnes()
    {
        var (release, token) = (Environment.GetEnvironmentVariable("CLUSTER_FIRST_RELEASE"), TestContext.Current.CancellationToken);
        Assert.SkipWhen(release is null, "It needs a build of the first release in CLUSTER_FIRST_RELEASE, as .ci/full makes it.");
        var program = Path.Combine(release, "tests/Cluster.Released/bin/Debug/net10.0");
        await using var silos = await SiloProcesses.StartAsync(
            Path.Combine(release, "src/Cluster.Node/bin/Debug/net10.0/Cluster.Node.dll"),
            1,
            token,
            new Dictionary<string, string> { ["Cluster__Sagas__Assemblies__0"] = Path.Combine(program, "Trips.dll") });
        await silos.AddAsync(2, token, NodeAssembly.Path);

        await RunAsync(silos, "fill", Path.Combine(program, "Cluster.Released.dll"));
        await RunAsync(silos, "check");

        // Enough calls to request a link from every silo.
        var cluster = await silos.ConnectAsync(token);
        for (var number = 0; number < 1000; number++)
        {
            await using var held = await cluster.Locks.AcquireAsync($"beside/{number % 50}", token);
            var register = cluster.Registers.Get<int>(held.Name);
            Assert.Equal(number / 50, (await register.ReadAsync(cancellationToken: token)).Value);
            await register.WriteAsync((number / 50) + 1, cancellationToken: token);
        }
    }

    /// <summary>The folder has a running stream with the assembly that it was started with, a stopped one, views and models.</summary>
    [Fact]
    public async Task DataFolder_WrittenByTheSecondRelease_HasItsStreamsViewsAndModels()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, Token, fill: Unpack("format2.tar.gz"));

        await RunAsync(silos, "check", SecondProgram);
    }

    [LongFact]
    public async Task Streams_ThatTheSecondReleaseLeftWithOpenWindows_GoOn_AndTheirGroupsOfGroupsAreCorrected()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, Token, fill: Unpack("format2-streams.tar.gz"));

        await RunAsync(silos, "check-streams", SecondProgram);
    }

    [LongFact]
    public async Task Program_WrittenForTheSecondRelease_StoresAndFindsEverything()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, Token);
        File.Copy(SecondProgram, Path.Combine(silos.JobAssemblies, Path.GetFileName(SecondProgram)));

        await RunAsync(silos, "fill", SecondProgram);
        await silos.RestartAllAsync(Token);
        await RunAsync(silos, "check", SecondProgram);
    }

    [Fact]
    public async Task Client_OfTheSecondRelease_WorksWithNewSilos()
    {
        var release = Environment.GetEnvironmentVariable("CLUSTER_SECOND_RELEASE");
        Assert.SkipWhen(release is null, "It needs a build of the second release in CLUSTER_SECOND_RELEASE, as .ci/full makes it.");
        var program = Path.Combine(release, "tests/Cluster.Released2/bin/Debug/net10.0/Cluster.Released2.dll");
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 2, Token);
        File.Copy(program, Path.Combine(silos.JobAssemblies, Path.GetFileName(program)));

        await RunAsync(silos, "fill", program);
        await RunAsync(silos, "check", program);
    }

    /// <summary>The folder has a table, a SQL stream, keyed state in uploaded code, a model and a waiting saga.</summary>
    [Theory]
    [InlineData("format3.tar.gz", "Cluster.Released3")]
    [InlineData("format3-0.4.0.tar.gz", "Cluster.Released4")]
    public async Task DataFolder_OfTheThirdFormat_HasEverything_AndItsWorkContinues(string data, string program)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, Token, Settings, Unpack(data));

        await RunAsync(silos, "check", NodeAssembly.Of("tests", program));
    }

    [LongTheory]
    [InlineData("format3.tar.gz", "Cluster.Released3", "the files of all tables and stores")]
    [InlineData("format3-0.4.0.tar.gz", "Cluster.Released4", "the files of the store main")]
    public async Task Backup_WrittenByARelease_RestoresIntoAFreshClusterWithItsStore(string data, string program, string omitted)
    {
        using var old = new TemporaryFolder();
        Unpack(data)(old.Path);
        await using var silos = await SiloProcesses.StartAsync(
            NodeAssembly.Path, 1, Token, Settings, folder => Directory.Move(old.File("files"), Path.Combine(folder, "files")));
        Assert.Contains(omitted, (await ClusterBackups.VerifyAsync(old.File("shop.backup"), Token)).Omitted);

        var restore = await (await silos.ConnectAsync(Token)).Backups.RestoreAsync(old.File("shop.backup"), false, 0, null, Token);
        await Eventually.TrueAsync(() => silos.Silos[0].HasExited, "the silo has stopped for the restore");
        await silos.RestartAsync(0, Token);
        var backups = (await silos.ConnectAsync(Token)).Backups;
        await Eventually.TrueAsync(async () => (await backups.GetStatusAsync(restore, Token)).Stage == RestoreStage.Done, "it is restored");

        await RunAsync(silos, "check", NodeAssembly.Of("tests", program));
    }

    [LongestTheory]
    [InlineData("Cluster.Released3")]
    [InlineData("Cluster.Released4")]
    public async Task Program_WrittenForALaterRelease_StoresAndFindsEverything(string program)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, Token, Settings);

        await RunAsync(silos, "fill", NodeAssembly.Of("tests", program));
        await silos.RestartAllAsync(Token);
        await RunAsync(silos, "check", NodeAssembly.Of("tests", program));
    }

    [Theory]
    [InlineData("CLUSTER_THIRD_RELEASE", "Cluster.Released3")]
    [InlineData("CLUSTER_FOURTH_RELEASE", "Cluster.Released4")]
    public async Task SilosAndClients_OfALaterRelease_WorkBesideNewOnes(string variable, string name)
    {
        var release = Environment.GetEnvironmentVariable(variable);
        Assert.SkipWhen(release is null, $"It needs a build of the release in {variable}, as .ci/full makes it.");
        var program = Path.Combine(release, "tests", name, "bin/Debug/net10.0");
        await using var silos = await SiloProcesses.StartAsync(
            Path.Combine(release, "src/Cluster.Node/bin/Debug/net10.0/Cluster.Node.dll"),
            1,
            Token,
            new Dictionary<string, string> { ["Cluster__Sagas__Assemblies__0"] = Path.Combine(program, "Trips.dll") });
        await RunAsync(silos, "fill", Path.Combine(program, $"{name}.dll"));

        await silos.AddAsync(2, Token, NodeAssembly.Path);

        await RunAsync(silos, "check", Path.Combine(program, $"{name}.dll"));
    }

    [Fact]
    public async Task Silo_OverAFolderThatALaterVersionWrote_EndsAndSaysWhatToDo()
    {
        var ended = await Assert.ThrowsAsync<InvalidOperationException>(() => SiloProcesses.StartAsync(
            NodeAssembly.Path, 1, TestContext.Current.CancellationToken, fill: folder =>
                File.WriteAllText(Path.Combine(folder, "storage-format"), "99\n")));

        Assert.StartsWith("silo-1 ended with exit code 1:", ended.Message, StringComparison.Ordinal);
        Assert.Contains("has storage format 99, which a later version of Cluster wrote", ended.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Unhandled exception", ended.Message, StringComparison.Ordinal);
    }

    /// <summary>The saga was stored without a history, so its history is derived from its steps.</summary>
    private static async Task FindSagaAsync(SiloProcesses silos)
    {
        var cluster = await silos.ConnectAsync(TestContext.Current.CancellationToken);
        var saga = cluster.Sagas.Get("released-saga");

        var status = await saga.GetStatusAsync(TestContext.Current.CancellationToken);
        var history = await saga.GetHistoryAsync(TestContext.Current.CancellationToken);

        Assert.Equal([0, 1, 1, 2, 3], status.Steps.Select(step => step.Stage));
        Assert.Equal(["car", "flight", "hotel", "payment", "ticket"], history.Select(run => run.Step).Order());
        Assert.All(history, run => Assert.Equal((SagaStepState.Done, null, null), (run.State, run.Input, run.Output)));
        Assert.Equal("released-saga", Assert.Single((await cluster.Sagas.FindAsync(
            new SagaFilter { Text = "RELEASED" }, cancellationToken: TestContext.Current.CancellationToken)).Sagas).Id);
    }

    /// <summary>Extracts a data folder that three silos of a release wrote with the embedded database.</summary>
    private static Action<string> Unpack(string name) => folder =>
    {
        using var file = File.OpenRead(Path.Combine(ClusterCommand.Repository, "tests", "data", "released", name));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, folder, overwriteFiles: false);
    };

    private static async Task RunAsync(SiloProcesses silos, string command, string? assembly = null)
    {
        var start = new ProcessStartInfo("dotnet", [assembly ?? Program, command])
        {
            WorkingDirectory = silos.Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in silos.Settings)
            start.Environment[name.Replace(":", "__", StringComparison.Ordinal)] = value;
        using var program = Process.Start(start)!;
        try
        {
            var output = program.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            var error = program.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
            Assert.Equal(("all of it is there\n", ""), (await output, await error));
            await program.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(0, program.ExitCode);
        }
        finally
        {
            if (!program.HasExited)
                program.Kill();
        }
    }
}
