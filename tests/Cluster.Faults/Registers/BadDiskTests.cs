using System.Data.Common;
using System.Diagnostics;
using System.Text;
using Cluster.Registers;
using Cluster.TestKit.Silos;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Cluster.Faults.Registers;

/// <summary>Runs silo processes on data folders that are restored from a copy, corrupted or full.</summary>
public sealed class BadDiskTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Old = "the old value";
    private const string New = "the new value";
    private static readonly string[] Three = ["silo-1", "silo-2", "silo-3"];
    private static readonly string[] Names = [.. Enumerable.Range(0, 200).Select(number => $"disk/{number}")];

    private readonly TemporaryFolder _folder = new();
    private NodeCluster _cluster = null!;
    private SmallDisk? _small;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await NodeCluster.ShippedAsync();

    public async ValueTask DisposeAsync()
    {
        using (_folder)
        using (_small)
            await _cluster.DisposeAsync();
    }

    [LongestFact]
    public async Task TwoOfThreeDisks_Lost_HealthLogsAndErrorsNameTheRemedy_UntilOneIsBack()
    {
        const string Remedy = "'cluster recover'";
        await FillAsync();
        Kill("silo-2", "silo-3");
        Directory.Move(FolderOf("silo-2"), _folder.File("copy"));
        Directory.Delete(FolderOf("silo-3"), recursive: true);

        await StartAsync("silo-2", "silo-3");

        foreach (var silo in _cluster.Nodes)
        {
            await Eventually.GivesAsync(silo.ReadHealthAsync, health => health?.Reasons.Contains(
                "quorum: No quorum for 64 of 128 register shards: silo-2 does not vote, silo-3 does not vote. The registers on",
                StringComparison.Ordinal) == true);
            await Eventually.GivesAsync(
                () => silo.GetAsync("/metrics"),
                metrics => metrics.Body.Contains("""cluster_health_status{check="quorum"} 1""", StringComparison.Ordinal));
            await Eventually.TrueAsync(() => silo.Log.Contains(Remedy, StringComparison.Ordinal), $"{silo.Name} logs the remedy");
        }

        await AssertRefusedAsync(Remedy);
        var client = await _cluster.ConnectAsync();
        await Eventually.GivesAsync(
            () => client.Silos.ListAsync(cancellationToken: Token),
            silos => silos.All(silo => silo.QuorumProblem?.Contains(Remedy, StringComparison.Ordinal) == true));

        Kill("silo-2");
        PutCopyBack();
        await StartAsync("silo-2");
        await SettledAsync(Three);
        await AssertReadAsync(Names, Old);
    }

    [LongFact]
    public async Task OldCopy_PutBackAndAllStarted_NeverGivesAnOverwrittenValue()
    {
        await OverwriteWithoutSilo3Async(stopsInOrder: false);
        PutCopyBack();

        await AssertRepairedAsync(Names);
        Assert.Contains("it is an older copy", _cluster.Node("silo-2").Log, StringComparison.Ordinal);
    }

    /// <summary>After a graceful stop, the copy has an earlier epoch and is one of only two replicas.</summary>
    [LongestFact]
    public async Task OldCopy_FromBeforeAHandOver_NeverGivesAnOverwrittenValue()
    {
        await OverwriteWithoutSilo3Async(stopsInOrder: true);
        PutCopyBack();

        await AssertRepairedAsync(Names);
    }

    [LongestFact]
    public async Task OldCopy_WhileTheOnlySiloThatKnewIsDown_WaitsForIt_ThroughAnotherRestart()
    {
        await OverwriteWithoutSilo3Async(stopsInOrder: false);
        PutCopyBack();

        await StartAsync("silo-2", "silo-3");
        await AssertRefusedAsync("Acknowledged writes are missing on silo-2");
        Kill("silo-2");
        await StartAsync("silo-2");
        await AssertRefusedAsync("Start silo-1");

        await StartAsync("silo-1");
        await AssertReadAsync(Names, New);
    }

    [LongestFact]
    public async Task FlippedBit_InTheLastBatch_NeverGivesAnOverwrittenValue()
    {
        var registers = await FillAsync();
        Kill("silo-3");
        await WriteAsync(registers, [Names[0]], New);
        Kill("silo-2");
        FlipBitInLastBatch("silo-2", New);

        await AssertRepairedAsync([Names[0]]);
        Assert.Contains("of a batch that a crash interrupted", _cluster.Node("silo-2").Log, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task TornTails_OnAllSilos_AreRepairedOnceAllAreBack_OrTheMissingOneIsGivenUp()
    {
        await FillAsync();
        Kill(Three);
        Array.ForEach(Three, TearTail);
        await StartAsync(Three);
        await AssertReadAsync(Names, Old);
        await SettledAsync(Three);

        Kill(Three);
        Array.ForEach(Three, TearTail);
        await StartAsync("silo-2", "silo-3");
        await AssertRefusedAsync("Cluster:Registers:GivenUp to silo-1");

        Kill("silo-2", "silo-3");
        _cluster.With("Cluster:Registers:GivenUp", "silo-1");
        await StartAsync("silo-2", "silo-3");
        await AssertReadAsync(Names, Old);
    }

    [LongestFact]
    public async Task Silo_RestartedWhileAnotherIsDown_VotesAgain()
    {
        var registers = await FillAsync();
        Kill("silo-1");
        await WriteAsync(registers, Names, New);
        Kill("silo-2");

        await StartAsync("silo-2");
        await AssertReadAsync(Names, New);
    }

    [LongestFact]
    public async Task Silo_ThatMissedAnotherOnesRestart_CatchesUpFromOneReplica()
    {
        var registers = await FillAsync();
        Kill("silo-3");
        await WriteAsync(registers, Names, Old);
        Kill("silo-1");
        await StartAsync("silo-1");
        await WriteAsync(await ConnectAsync(), Names, New);
        Kill("silo-2");

        await StartAsync("silo-3");
        await AssertReadAsync(Names, New);
    }

    [LongestFact]
    public async Task SingleSilo_OnAnOldCopy_Refuses_UntilItsNewestFolderIsBack()
    {
        var registers = await FillAsync("silo-1");
        CopyFolder(FolderOf("silo-1"), _folder.File("copy"));
        await WriteAsync(registers, Names, New);
        await _cluster.Node("silo-1").StopAsync();
        Directory.Move(FolderOf("silo-1"), _folder.File("newest"));
        Directory.Move(_folder.File("copy"), FolderOf("silo-1"));

        await StartAsync("silo-1");
        await AssertRefusedAsync("Put the newest folders back");

        Kill("silo-1");
        Directory.Delete(FolderOf("silo-1"), recursive: true);
        Directory.Move(_folder.File("newest"), FolderOf("silo-1"));
        TearTail("silo-1");
        await StartAsync("silo-1");
        await AssertReadAsync(Names, New);
    }

    /// <summary>The full disk belongs to the silo that manages the configurations.</summary>
    [LongestFact]
    public async Task FullDisk_OfOneSilo_StopsNoOtherSilo_IsLoggedOnce_AndEndsWhenThereIsRoom()
    {
        (_small, var reason) = SmallDisk.TryMount(FolderOf("silo-1"), megabytes: 16);
        Assert.SkipWhen(_small is null, reason);
        var registers = await FillAsync();
        var (full, large) = (_cluster.Node("silo-1"), new string('x', 16 << 10));
        _small.Fill();
        var logged = full.Log.Length;
        await WriteAsync(registers, Names, large);
        await Eventually.TrueAsync(async () => (await full.ReadHealthAsync())?.Reasons.Contains("is full") == true, "health says why");
        Kill("silo-3");
        await StartAsync("silo-3");
        await WriteAsync(registers, Names, New);
        Assert.Single(full.Log.Split('\n'), line => line.Contains("the disk is full", StringComparison.Ordinal));
        Assert.InRange(full.Log.Length - logged, 1, 100_000);

        _small.Free();
        await SettledAsync(Three);
        await AssertAllHoldTheNewestAsync(Names);
        Kill("silo-2");
        await WriteAsync(registers, Names, Old);
    }

    [LongFact]
    public async Task FullDisk_OfTheOnlySilo_IsNamedToCallers_UntilThereIsRoom()
    {
        const string Full = "The disk of silo silo-1 is full";
        (_small, var reason) = SmallDisk.TryMount(FolderOf("silo-1"), megabytes: 16);
        Assert.SkipWhen(_small is null, reason);
        await FillAsync("silo-1");
        var client = await _cluster.ConnectAsync();
        _small.Fill();

        await Eventually.GivesAsync(
            () => Record.ExceptionAsync(() => client.Registers.WriteManyAsync(
                Names.ToDictionary(name => name, _ => new string('x', 16 << 10)), cancellationToken: Token)).AsTask(),
            failure => failure is QuorumUnreachableException { MayHaveTakenEffect: false }
                && failure.Message.Contains(Full, StringComparison.Ordinal));
        await Eventually.GivesAsync(
            () => client.Silos.ListAsync(cancellationToken: Token),
            silos => silos[0].StorageProblem?.StartsWith(Full, StringComparison.Ordinal) == true);

        _small.Free();
        await WriteAsync(client.Registers, Names, New);
    }

    private static void CopyFolder(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in new DirectoryInfo(from).GetFiles().Where(file => file.Extension is ".log" or ".snapshot" or ".json"))
            file.CopyTo(Path.Combine(to, file.Name));
    }

    private static Task WriteAsync(ClusterRegisters registers, string[] names, string value) => Eventually.TrueAsync(
        async () => await Record.ExceptionAsync(
            () => registers.WriteManyAsync(names.ToDictionary(name => name, _ => value), cancellationToken: Token)) is null,
        "the registers can be written");

    private string FolderOf(string silo) => Path.Combine(_folder.File("registers"), silo);

    private string LastSegmentOf(string silo) => Directory.GetFiles(FolderOf(silo), "*.log").Max(StringComparer.Ordinal)!;

    private async Task<ClusterRegisters> FillAsync(params string[] silos)
    {
        silos = silos.Length == 0 ? Three : silos;
        _cluster.With("Cluster:Registers:Folder", _folder.File("registers"));
        await StartAsync(silos);
        await SettledAsync(silos);
        var registers = (await _cluster.ConnectAsync()).Registers;
        await WriteAsync(registers, Names, Old);
        return registers;
    }

    private async Task OverwriteWithoutSilo3Async(bool stopsInOrder)
    {
        var registers = await FillAsync();
        CopyFolder(FolderOf("silo-2"), _folder.File("copy"));
        var marks = MarksOf("silo-2");
        if (stopsInOrder)
            await _cluster.Node("silo-3").StopAsync();
        else
            Kill("silo-3");

        // After a crash within 250 ms of the copy, the mark in grain storage could still be older than the copy.
        await Eventually.TrueAsync(async () =>
        {
            await WriteAsync(registers, Names, New);
            return MarksOf("silo-2") >= marks + 3;
        }, "grain storage knows that the log has grown");
        Kill("silo-1", "silo-2");
    }

    private long MarksOf(string silo)
    {
        var address = _cluster.Settings["ConnectionStrings:grains"];
        using DbConnection database = _cluster.IsEmbedded ? new SqliteConnection(address) : new NpgsqlConnection(address);
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = "SELECT CAST(Version AS bigint) FROM OrleansStorage WHERE Owner = 'registers-mark/' || @Silo";
        command.Parameters.Add(_cluster.IsEmbedded ? new SqliteParameter("@Silo", silo) : new NpgsqlParameter("@Silo", silo));
        return (long?)command.ExecuteScalar() ?? 0;
    }

    private void PutCopyBack()
    {
        Directory.Delete(FolderOf("silo-2"), recursive: true);
        Directory.Move(_folder.File("copy"), FolderOf("silo-2"));
    }

    /// <summary>Also erases the batches after the one with the value, as if the silo had been killed slightly earlier.</summary>
    private void FlipBitInLastBatch(string silo, string value)
    {
        var bytes = File.ReadAllBytes(LastSegmentOf(silo));
        var at = bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(value));
        Assert.True(at > 0, $"The log of {silo} does not hold the value.");
        bytes[at] ^= 1;
        if (bytes.AsSpan(at).IndexOf("CLB1"u8) is var next and > 0)
            bytes.AsSpan(at + next).Clear();
        File.WriteAllBytes(LastSegmentOf(silo), bytes);
    }

    private void TearTail(string silo) => File.AppendAllText(LastSegmentOf(silo), "CLB1, and then the power was gone");

    private void Kill(params string[] silos)
    {
        foreach (var silo in silos)
            _cluster.Node(silo).Kill();
        foreach (var silo in silos)
            Assert.True(SpinWait.SpinUntil(() => _cluster.Node(silo).HasExited, TimeSpan.FromMinutes(1)));
    }

    private async Task StartAsync(params string[] silos)
    {
        var began = Stopwatch.StartNew();
        await Task.WhenAll(silos.Select(_cluster.StartAsync));
        output.WriteLine($"{string.Join(", ", silos)} started in {began.Elapsed.TotalSeconds:0.0} s");
    }

    private async Task SettledAsync(string[] silos)
    {
        var began = Stopwatch.StartNew();
        foreach (var node in silos.Select(_cluster.Node))
            await Eventually.GivesAsync(node.ReadHealthAsync, health => health is { Status: "Healthy" });
        output.WriteLine($"  settled after {began.Elapsed.TotalSeconds:0.0} s");
    }

    /// <summary>Restarts the stopped silos and reads twice: with all three, then without the one that lost no data.</summary>
    private async Task AssertRepairedAsync(string[] names)
    {
        await StartAsync([.. Three.Where(silo => _cluster.Node(silo).HasExited)]);
        await AssertReadAsync(names, New);
        await SettledAsync(Three);
        await AssertAllHoldTheNewestAsync(names);
        Kill("silo-1");
        await AssertReadAsync(names, New);
    }

    private async Task AssertAllHoldTheNewestAsync(string[] names)
    {
        var registers = (await _cluster.ConnectAsync("silo-2")).Registers;
        await Eventually.GivesAsync(
            async () => (await registers.ListAsync("disk/", limit: Names.Length, cancellationToken: Token)).Count(register =>
                names.Contains(register.Name)
                && register.Replicas.All(replica => replica.Votes)
                && register.Replicas.DistinctBy(replica => replica.StrongVersion).Count() == 1),
            agreed => agreed == names.Length);
    }

    /// <summary>Retries until every register has been read. Fails if any read returns a different value.</summary>
    private async Task AssertReadAsync(string[] names, string value)
    {
        var began = Stopwatch.StartNew();
        var registers = await ConnectAsync();
        await Task.WhenAll(names.Select(name => Eventually.TrueAsync(async () =>
        {
            try
            {
                Assert.Equal(value, (await registers.Get<string>(name).ReadAsync(cancellationToken: Token)).Value);
                return true;
            }
            catch (ClusterException)
            {
                return false;
            }
        }, $"{name} can be read")));
        output.WriteLine($"  read after {began.Elapsed.TotalSeconds:0.0} s");
    }

    private async Task AssertRefusedAsync(string reason)
    {
        var registers = await ConnectAsync();
        var refusals = await Eventually.GivesAsync(
            () => Task.WhenAll(Names.Select(async name => (await Assert.ThrowsAnyAsync<ClusterException>(
                async () => await registers.Get<string>(name).ReadAsync(cancellationToken: Token))).Message)),
            messages => messages.Any(message => message.Contains(reason, StringComparison.Ordinal)));
        output.WriteLine($"  {refusals.First(message => message.Contains(reason, StringComparison.Ordinal))}");
        Assert.Contains(reason, (await _cluster.Nodes.First(node => node.Name != "silo-3" && !node.HasExited).ReadHealthAsync())?.Reasons);
    }

    private async Task<ClusterRegisters> ConnectAsync() =>
        (await _cluster.ConnectAsync(_cluster.Nodes.Where(node => !node.HasExited).Min(node => node.Name))).Registers;
}
