using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using Cluster.Backup;
using Cluster.Programs.Cli;
using Cluster.Sagas;
using Cluster.TestKit.Silos;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime;

namespace Cluster.Programs.Released;

/// <summary>What each release stored still opens, and a program that follows the docs of the last release still works.</summary>
public sealed class ReleasedProgramTests
{
    private static readonly string Program = NodeAssembly.Of("tests", "Cluster.Released");

    /// <summary>Makes the silos load the program's sagas.</summary>
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["Cluster__Sagas__Assemblies__0"] = Path.Combine(Path.GetDirectoryName(Program)!, "Trips.dll"),
    };

    public static TheoryData<string> Folders => ["0.1.0", "0.2.0", "0.2.0-windows", "0.3.0", "0.4.0", "0.5.0"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>One release of each storage format. The longest tests open the folders of all releases.</summary>
    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    [InlineData("0.5.0")]
    public async Task DataFolder_OfARelease_HasEverything_AndItsWorkContinues(string release)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, Token, Settings, Unpack(release));

        await RunAsync(silos, release);
    }

    [LongestTheory]
    [InlineData("0.2.0-windows")]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    public Task DataFolder_OfAnotherRelease_HasEverything_AndItsWorkContinues(string release) =>
        DataFolder_OfARelease_HasEverything_AndItsWorkContinues(release);

    /// <summary>The silos die when the first has recorded the format, and again once they store records in new forms.</summary>
    [LongestTheory]
    [MemberData(nameof(Folders))]
    public async Task DataFolder_WhoseSilosAreKilledWhileTheyMigrateIt_HasEverything(string release)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 0, Token, Settings, Unpack(release));
        var format = Path.Combine(silos.Folder, "storage-format");
        var starting = silos.AddAsync(3, Token);
        await Eventually.TrueAsync(() => File.Exists(format) && File.ReadAllText(format) == "4\n", "a silo has recorded the format");
        foreach (var silo in silos.Silos)
            silo.Kill();
        await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await silos.RestartAllAsync(Token);
        await silos.RestartAllAsync(Token);

        await RunAsync(silos, release);
    }

    [LongestTheory]
    [InlineData("0.3.0", "the files of all tables and stores")]
    [InlineData("0.4.0", "the files of the store main")]
    [InlineData("0.5.0", "the files of the store main")]
    public async Task Backup_WrittenByARelease_RestoresIntoAFreshClusterWithItsStore(string release, string omitted)
    {
        using var old = new TemporaryFolder();
        Unpack(release)(old.Path);
        await using var silos = await SiloProcesses.StartAsync(
            NodeAssembly.Path, 1, Token, Settings, folder => Directory.Move(old.File("files"), Path.Combine(folder, "files")));
        Assert.Contains(omitted, (await ClusterBackups.VerifyAsync(old.File("shop.backup"), Token)).Omitted);

        var restore = await (await silos.ConnectAsync(Token)).Backups.RestoreAsync(old.File("shop.backup"), false, 0, null, Token);
        await Eventually.TrueAsync(() => silos.Silos[0].HasExited, "the silo has stopped for the restore");
        await silos.RestartAsync(0, Token);
        var backups = (await silos.ConnectAsync(Token)).Backups;
        await Eventually.TrueAsync(async () => (await backups.GetStatusAsync(restore, Token)).Stage == RestoreStage.Done, "it is restored");

        await RunAsync(silos, release);
    }

    [LongFact]
    public async Task Program_WrittenForTheLastRelease_StoresAndFindsEverything()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, Token, Settings);

        await RunAsync(silos, "fill");
        await silos.RestartAllAsync(Token);
        await RunAsync(silos, "0.5.0");
    }

    /// <summary>When it connects, a client of 0.5.0 or earlier does not differ from a plain Orleans client.</summary>
    [LongFact]
    public async Task Client_ThatStatesNoProtocol_CannotConnect_AndTheSiloSaysWhy()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, Token);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            silos.Settings.Where(setting => setting.Key.Split(':') is not [_, "GrainStorage" or "Reminders", ..]));
        builder.UseOrleansClient(client => client.UseConnectionRetryFilter((_, _) => Task.FromResult(false)));
        using var host = builder.Build();

        // The kind depends on whether Orleans has counted the connection as open when the silo closes it.
        await Assert.ThrowsAnyAsync<OrleansException>(() => host.StartAsync(Token));

        await Eventually.TrueAsync(() => silos.Silos[0].Output.Contains("states no protocol", StringComparison.Ordinal), "it is logged");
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

    [LongFact]
    public async Task Saga_ThatTheFirstReleaseStoredWithoutAHistory_HasOneDerivedFromItsSteps()
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, Token, Settings, Unpack("0.1.0"));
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
    private static Action<string> Unpack(string release) => folder =>
    {
        using var file = File.OpenRead(Path.Combine(ClusterCommand.Repository, "tests", "data", "released", $"{release}.tar.gz"));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, folder, overwriteFiles: false);
    };

    private static async Task RunAsync(SiloProcesses silos, string command)
    {
        var start = new ProcessStartInfo("dotnet", [Program, command])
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
