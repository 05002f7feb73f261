using Cluster.Data;
using Cluster.TestKit.Silos;
using Orleans.Runtime;

namespace Cluster.Programs.Data;

/// <summary>Jobs on real silo processes, while one of them is killed.</summary>
public sealed class JobFaultTests(JobSilos shared) : IClassFixture<JobSilos>, IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-jobs-").FullName;
    private SiloProcesses _silos = null!;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    /// <summary>A <see cref="SlowJob"/> cannot finish its map stage until this file exists.</summary>
    private string Gate { get; } = Path.Combine(Path.GetTempPath(), $"cluster-gate-{Guid.NewGuid():N}");

    private string Input => shared.Input;

    public async ValueTask InitializeAsync()
    {
        _silos = await shared.StandAsync(Ended);
    }

    public async ValueTask DisposeAsync()
    {
        await _silos.DisconnectAsync();
        File.Delete(Gate);
        Directory.Delete(_folder, recursive: true);
        _silos.Verify();
    }

    [LongestTheory(Timeout = 240_000)]
    [InlineData(Strike.KillWorker)]
    [InlineData(Strike.KillDriver)]
    [InlineData(Strike.StopDriver)]
    public async Task Job_WhileASiloIsLost_WritesTheSameFile(Strike strike)
    {
        var cluster = await _silos.ConnectAsync(Ended);
        var expected = shared.ExpectedFile;
        var output = Path.Combine(_folder, "counts.tsv");
        var job = await cluster.Data.StartAsync(SlowJob(output), Ended);
        await WaitForMapsAsync(job, atLeast: 10);

        // While the gate is closed, the victim's map output is still needed, so it must be recomputed.
        var driver = await SiloOfAsync(cluster, job);
        var (victim, before) = await SiloWithAsync(
            "map", job, strike == Strike.KillWorker ? silo => silo != driver.Name : silo => silo == driver.Name);
        if (strike == Strike.StopDriver)
            victim.Stop();
        else
            victim.Kill();

        await WaitAsync(job, status => status.Partitions.Count > 0 && status.Partitions.All(partition => partition.Silo != victim.Name));
        OpenGate();
        var status = await LastAsync(job);

        Assert.Null(status.Error);
        Assert.Equal(JobState.Succeeded, status.State);
        Assert.Equal(expected, await File.ReadAllBytesAsync(output, Ended));
        Assert.Equal((JobSilos.Lines * 6) + 1, status.Result!.Total);
        if (strike != Strike.KillDriver)
        {
            // A killed driver may lose the last second of its counters.
            Assert.Equal(before.Stages[0].StartedAt, status.Stages[0].StartedAt);
            Assert.All(
                before.Partitions.Where(partition => partition.Silo == victim.Name),
                partition =>
                    Assert.True(status.Partitions[partition.Index].Attempts > 1, $"{partition} was lost, but was started only once."));
        }

        Assert.DoesNotContain(status.Partitions, partition => partition.Silo == victim.Name);
        await Eventually.TrueAsync(() => victim.HasExited, $"{victim.Name} has ended");
        Assert.Equal([output], Directory.GetFiles(_folder));
    }

    [LongestTheory(Timeout = 240_000)]
    [InlineData(Strike.KillWorker)]
    [InlineData(Strike.KillDriver)]
    public async Task Pipeline_WhileASiloIsKilled_YieldsWhatLinqYields(Strike strike)
    {
        var cluster = await _silos.ConnectAsync(Ended);
        var earlier = (await cluster.Data.ListAsync(cancellationToken: Ended)).Select(job => job.Id).ToHashSet();
        var yielded = SlowPipeline.Lengths(cluster.Data, Input, Gate).ToListAsync(Ended);
        var job = await NewJobAsync(cluster, earlier);

        // One task after the first shuffle waits at the gate, so the victim's output of both stages is still needed.
        await WaitAsync(job, status => status.Partitions.Count(partition => partition is { Stage: "reduce", State: "done" }) >= 2);
        var driver = await SiloOfAsync(cluster, job);
        var (victim, _) = await SiloWithAsync(
            "reduce", job, strike == Strike.KillWorker ? silo => silo != driver.Name : silo => silo == driver.Name);
        victim.Kill();
        await WaitAsync(job, status => status.Partitions.Count > 0 && status.Partitions.All(partition => partition.Silo != victim.Name));
        OpenGate();

        Assert.Equal(SlowPipeline.Lengths(File.ReadLines(Input)), await yielded);
    }

    [LongestFact(Timeout = 240_000)]
    public async Task Table_WhileASiloThatHasWrittenFilesIsKilled_GetsEachRowOnce()
    {
        var cluster = await _silos.ConnectAsync(Ended);
        var earlier = (await cluster.Data.ListAsync(cancellationToken: Ended)).Select(job => job.Id).ToHashSet();
        var writing = SlowPipeline.Lines(cluster.Data, Input, Gate).WriteTableAsync("lines", TableWriteMode.Append, ["Characters"], Ended);
        var job = await NewJobAsync(cluster, earlier);
        var before = await WaitAsync(job, status => status.Stages[0].Done == status.Stages[0].Total - 1);

        // Kill the driver's silo if it has written output, or else another silo that has.
        var driver = await SiloOfAsync(cluster, job);
        var victim = _silos.Silos.Prepend(driver)
            .First(silo => before.Partitions.Any(partition => partition.State == "done" && partition.Silo == silo.Name));
        victim.Kill();
        await WaitAsync(job, status => status.Partitions.Count > 0 && status.Partitions.All(partition => partition.Silo != victim.Name));
        OpenGate();
        var result = await writing;

        Assert.Equal((JobSilos.Lines + 1L, (long?)0), (result.Total, result.TableVersion));
        var rows = await cluster.Data.ReadTable<SlowPipeline.Line>("lines").OrderBy(line => line.Text).ToAsyncEnumerable(Ended)
            .ToListAsync(Ended);
        var lines = File.ReadLines(Input).Order(StringComparer.Ordinal);
        Assert.True(rows.SequenceEqual(lines.Select(line => new SlowPipeline.Line(line, line.Length))));
    }

    [LongFact(Timeout = 240_000)]
    public async Task WordCount_WhileASiloIsKilled_WritesTheSameFile()
    {
        var cluster = await _silos.ConnectAsync(Ended);
        var options = new WordCountOptions { Paths = [Input], SplitBytes = 64 << 10 };
        var calm = Path.Combine(_folder, "calm.tsv");
        var first = await cluster.Data.WordCountAsync(options with { Output = calm }, cancellationToken: Ended);
        var disturbed = Path.Combine(_folder, "disturbed.tsv");
        var job = await cluster.Data.StartAsync(options with { Output = disturbed }, Ended);

        _silos.Silos[1].Kill();
        var second = await job.WaitAsync(Ended);

        Assert.Equal(first.Sha256, second.Sha256);
        Assert.Equal(await File.ReadAllBytesAsync(calm, Ended), await File.ReadAllBytesAsync(disturbed, Ended));
    }

    [LongestFact(Timeout = 240_000)]
    public async Task Job_WhoseClientIsGone_AndWhoseDriverIsKilled_EndsAllTheSame()
    {
        var cluster = await _silos.ConnectAsync(Ended);
        var output = Path.Combine(_folder, "counts.tsv");
        var job = await cluster.Data.StartAsync(SlowJob(output), Ended);
        await WaitForMapsAsync(job, atLeast: 5);

        // No client polls the job after this, so the silos must detect the lost driver themselves.
        (await SiloOfAsync(cluster, job)).Kill();
        OpenGate();
        while (!File.Exists(output))
            await Task.Delay(50, Ended);

        Assert.Equal(shared.ExpectedFile, await File.ReadAllBytesAsync(output, Ended));
    }

    [LongestFact(Timeout = 240_000)]
    public async Task Job_WhileTheWholeClusterIsKilledAndStartedAgain_EndsOnce()
    {
        var cluster = await _silos.ConnectAsync(Ended);
        var output = Path.Combine(_folder, "counts.tsv");
        var job = await cluster.Data.StartAsync(SlowJob(output), Ended);
        await WaitForMapsAsync(job, atLeast: 5);

        await _silos.RestartAllAsync(Ended);
        OpenGate();
        cluster = await _silos.ConnectAsync(Ended);
        var status = await LastAsync(cluster.Data.Get(job.Id));

        Assert.Equal((JobState.Succeeded, null), (status.State, status.Error));
        Assert.Equal(shared.ExpectedFile, await File.ReadAllBytesAsync(output, Ended));
    }

    [LongestFact(Timeout = 400_000)]
    public async Task Job_WhoseSilosCrashWithoutProgress_FailsAtTheFourthCrash_AndAGracefulStopDoesNotCount()
    {
        var cluster = await _silos.ConnectAsync(Ended);
        var input = Path.Combine(_folder, "held.txt");
        await File.WriteAllTextAsync(input, $"{SlowWordMapper.Held}\n", Ended);
        var job = await cluster.Data.StartAsync(SlowJob(Path.Combine(_folder, "counts.tsv")) with { Paths = [input] }, Ended);

        for (var loss = 0; loss < 5; loss++)
        {
            var (victim, _) = await SiloWithAsync("map", job, name => _silos.Silos.Any(silo => silo.Name == name));
            if (loss == 0)
                victim.Stop();
            else
                victim.Kill();

            await Eventually.TrueAsync(() => victim.HasExited, "the silo exits");
            await _silos.ReplaceDeadAsync(Ended);
        }

        Assert.Contains("crashed 4 times", (await LastAsync(job)).Error);
    }

    private MapReduceOptions SlowJob(string output) => new()
    {
        Paths = [Input],
        Output = output,
        SplitBytes = 64 << 10,
        Mapper = typeof(SlowWordMapper).FullName!,
        Reducer = "Cluster.Data.WordCountReducer",
        Assembly = "slow.dll",
        Settings = new Dictionary<string, string> { ["milliseconds"] = "20", ["gate"] = Gate },
    };

    private void OpenGate() => File.WriteAllBytes(Gate, []);

    private static async Task<DataJob> NewJobAsync(ClusterClient cluster, HashSet<string> earlier)
    {
        var jobs = await Eventually.GivesAsync(
            () => cluster.Data.ListAsync(cancellationToken: Ended), listed => listed.Any(job => !earlier.Contains(job.Id)));
        return cluster.Data.Get(jobs.First(job => !earlier.Contains(job.Id)).Id);
    }

    private static Task WaitForMapsAsync(DataJob job, int atLeast) => WaitAsync(job, status => status.Stages[0].Done >= atLeast);

    /// <summary>Waits until a matching silo has a task of the stage. Returns the silo and the job's status at that time.</summary>
    private async Task<(SiloProcess Silo, JobStatus Status)> SiloWithAsync(string stage, DataJob job, Func<string, bool> isWanted)
    {
        var status = await WaitAsync(job, status => WorkedOn(status) is not null);
        return (_silos.Silos.Single(silo => silo.Name == WorkedOn(status)), status);

        string? WorkedOn(JobStatus status) =>
            status.Partitions.FirstOrDefault(partition => partition is { Silo: { } silo } && partition.Stage == stage && isWanted(silo))
                ?.Silo;
    }

    private static async Task<JobStatus> WaitAsync(DataJob job, Func<JobStatus, bool> condition)
    {
        await foreach (var status in job.WatchAsync(Ended))
        {
            Assert.False(status.IsFinal, $"The job ended too early: {status.Error}");
            if (condition(status))
                return status;
        }

        throw new InvalidOperationException("A job's watch ends with its final status.");
    }

    private static async Task<JobStatus> LastAsync(DataJob job)
    {
        JobStatus? last = null;
        await foreach (var status in job.WatchAsync(Ended))
            last = status;

        return last!;
    }

    private async Task<SiloProcess> SiloOfAsync(ClusterClient cluster, DataJob job)
    {
        var address = await cluster.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(cluster.Grains.GetGrain<IJobGrain>(job.Id));
        return _silos.Silos.Single(silo => silo.SiloPort == address!.Endpoint.Port);
    }
}
