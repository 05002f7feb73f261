using System.Text.Json;
using Cluster.Programs.Cli;
using Cluster.Programs.Data;
using Cluster.Streams;
using Cluster.TestKit.Silos;
using Npgsql;
using Orleans.Runtime;

namespace Cluster.Programs.Streams;

/// <summary>
/// Tests streams on silo processes that are killed while the input grows. By default, the tests kill the driver's silo, which also
/// processes events. <c>CLUSTER_FAULTS=full</c> also kills another silo, and the whole cluster.
/// </summary>
public sealed class StreamFaultTests(JobSilos shared) : IClassFixture<JobSilos>, IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-streams-").FullName;
    private readonly List<string> _lines = [];
    private SiloProcesses _silos = null!;

    private static bool IsFull => Environment.GetEnvironmentVariable("CLUSTER_FAULTS") == "full";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    private string Counts => Path.Combine(_folder, "counts.json");

    private string Copy => Path.Combine(_folder, "copy.txt");

    private string Input => Path.Combine(_folder, "input");

    public async ValueTask InitializeAsync()
    {
        _silos = await shared.StandAsync(Ended);
        Directory.CreateDirectory(Input);
    }

    public async ValueTask DisposeAsync()
    {
        await _silos.DisconnectAsync();
        Directory.Delete(_folder, recursive: true);
        _silos.Verify();
    }

    [LongTheory(Timeout = 240_000)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task GrowingFiles_WhileASiloIsKilled_CountEachWordOnce(bool isDriver)
    {
        Assert.SkipUnless(isDriver || IsFull, "The driver's silo is killed in any run.");
        var cluster = await _silos.ConnectAsync(Ended);
        var job = await StartAsync(cluster, $"words-{isDriver}");
        Grow();
        await WaitForEventsAsync(job);
        Grow();

        var driver = await cluster.Grains.GetGrain<IManagementGrain>(0)
            .GetActivationAddress(cluster.Grains.GetGrain<IStreamGrain>(job.Name), Ended);
        _silos.Silos.First(silo => silo.SiloPort == driver!.Endpoint.Port == isDriver).Kill();
        Grow();
        await WaitForEventsAsync(job);
        await StopAsync(job.Name);

        AssertEachOnce();
    }

    [LongestFact(Timeout = 400_000)]
    public async Task Table_WhileDriversAreKilledAndDeltaLakeAppends_HasEachEventOnce()
    {
        const string Append = """
            import json, os, sys, time, deltalake, pyarrow
            table, stop = sys.argv[1:]
            appended = 0
            while not appended or not os.path.exists(stop):
                deltalake.write_deltalake(table, pyarrow.table({"Value": ["theirs"]}), mode="append")
                appended += 1
                time.sleep(0.3)
            rows = deltalake.DeltaTable(table).to_pyarrow_table()["Value"].to_pylist()
            assert rows.count("theirs") == appended
            print(json.dumps([row for row in rows if row != "theirs"]), flush=True)
            os._exit(0)
            """;
        await Python.SkipWithoutAsync("deltalake");
        var cluster = await _silos.ConnectAsync(Ended);
        var job = await cluster.Streams.From(new TextFiles(Input)).To(new TableOutput<string>("lines")).StartAsync("table", Ended);
        Grow();
        await WaitForEventsAsync(job);
        var stop = Path.Combine(_folder, "stop");
        var referee = Python.RunAsync(Append, Path.Combine(_silos.Folder, "files", "tables", "lines"), stop);
        try
        {
            for (var round = 0; round < (IsFull ? 4 : 1); round++)
            {
                await _silos.ReplaceDeadAsync(Ended);
                var driver = await cluster.Grains.GetGrain<IManagementGrain>(0)
                    .GetActivationAddress(cluster.Grains.GetGrain<IStreamGrain>(job.Name), Ended);
                Grow();

                // The driver dies just after it has committed an epoch with rows, so its successor publishes that epoch again.
                await WaitForEventsAsync(job);
                _silos.Silos.First(silo => silo.SiloPort == driver!.Endpoint.Port).Kill();
                Grow();
                await WaitForEventsAsync(job);
            }

            await job.StopAsync(Ended);
        }
        finally
        {
            await File.WriteAllTextAsync(stop, "", CancellationToken.None);
            await referee;
        }

        Assert.Equal(_lines.Order(StringComparer.Ordinal), (await referee).Deserialize<string[]>()!.Order(StringComparer.Ordinal));
    }

    [Fact(Timeout = 240_000)]
    public async Task GrowingFiles_WhileTheWholeClusterIsKilledAndStartedAgain_CountEachWordOnce()
    {
        Assert.SkipUnless(IsFull, "It takes a minute.");
        var job = await StartAsync(await _silos.ConnectAsync(Ended), "restarted");
        Grow();
        await WaitForEventsAsync(job);
        Grow();

        await _silos.RestartAllAsync(Ended);
        job = (await _silos.ConnectAsync(Ended)).Streams.Get(job.Name);
        Grow();
        await WaitForEventsAsync(job);
        await job.StopAsync(Ended);

        AssertEachOnce();
    }

    [Fact(Timeout = 400_000)]
    public async Task FilesAndPushedEvents_WhileSilosAreKilledAtRandomAndJoin_AreOnceInAFileATableAndAView()
    {
        Assert.SkipUnless(IsFull, "It takes a minute. CLUSTER_FAULTS=full runs it, as .ci/full does.");
        await using var server = await PostgresServer.TryStartAsync();
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        var connectionString = server.ConnectionString.Replace("Database=grains", "Database=postgres", StringComparison.Ordinal);
        await using var database = NpgsqlDataSource.Create(connectionString);
        await database.CreateCommand("CREATE TABLE lines (key text, value bigint)").ExecuteNonQueryAsync(Ended);
        var streams = (await _silos.ConnectAsync(Ended)).Streams;
        var lines = streams.From(new TextFiles(Input)).Concat(streams.From(new PushedEvents<string>()));
        var job = await lines.To(new TextOutput(Copy)).And(lines.ToView("lines"))
            .And(lines.CountByKey().To(new PostgresOutput<KeyValuePair<string, long>>(connectionString, "lines")))
            .StartAsync("at-random", Ended);

        var killing = KillAtRandomAsync();
        var unknown = new HashSet<string>();
        for (var i = 0; !killing.IsCompleted; i++)
        {
            Grow(5);
            try
            {
                await job.PushAsync([$"pushed {i}"], cancellationToken: Ended);
                _lines.Add($"pushed {i}");
            }
            catch (ClusterException e) when (e is OutcomeUnknownException or ClusterUnreachableException)
            {
                unknown.Add($"pushed {i}");
            }

            await Task.Delay(20, Ended);
        }

        await killing;
        await Eventually.GivesAsync(
            async () => _lines.Except(await streams.ReadViewAsync<string>("lines", Ended)).Count(), missing => missing == 0);
        await job.StopAsync(Ended);

        var copied = File.ReadLines(Copy).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(_lines.Concat(unknown.Intersect(copied)).Order(StringComparer.Ordinal), copied);
        Assert.Equal(copied, (await streams.ReadViewAsync<string>("lines", Ended)).Order(StringComparer.Ordinal));
        Assert.Equal(copied, ((string[])(await database.CreateCommand("SELECT array_agg(repeat(key, value::int)) FROM lines")
            .ExecuteScalarAsync(Ended))!).Order(StringComparer.Ordinal));

        async Task KillAtRandomAsync()
        {
            for (var kills = 0; kills < 5; kills++)
            {
                // The silo does not come back, so its disk is lost too. Uncommitted pushed events survive only one such loss.
                var epoch = (await job.GetStatusAsync(Ended)).Epoch;
                await Eventually.GivesAsync(() => job.GetStatusAsync(Ended), status => status.Silos == 3 && status.Epoch > epoch + 2);
                await Task.Delay(Random.Shared.Next(1200), Ended);
                _silos.Silos[Random.Shared.Next(_silos.Silos.Count)].Kill();
                await _silos.ReplaceDeadAsync(Ended);
            }
        }
    }

    private Task<StreamJob> StartAsync(ClusterClient cluster, string name) =>
        GrowingWords.Of(cluster.Streams, Input, Counts, Copy).StartAsync(name, Ended);

    /// <summary>Shows, stops and deletes the stream through the CLI.</summary>
    private async Task StopAsync(string name)
    {
        var command = new ClusterCommand(_folder);
        foreach (var (key, value) in _silos.Settings)
            command.Variables[key.Replace(":", "__", StringComparison.Ordinal)] = value!;

        Assert.Contains($"{name}: running", (await command.RunAsync("streams", "show", name)).Output, StringComparison.Ordinal);
        Assert.Contains("nothing to skip", (await command.RunAsync("streams", "skip", name)).Error, StringComparison.Ordinal);
        Assert.Contains(
            "2026-03-01 11:00:00", (await command.RunAsync("streams", "rewind", name, "--to", "2026-03-01T12:00+01:00")).Output);
        Assert.Equal("Stopped", (await command.DocumentAsync("streams", "stop", name)).GetProperty("state").GetString());
        Assert.Contains(name, (await command.RunAsync("streams", "list")).Output, StringComparison.Ordinal);
        Assert.Contains("Its name is free", (await command.RunAsync("streams", "forget", name)).Output, StringComparison.Ordinal);
        Assert.Contains("cluster streams list", (await command.RunAsync("streams", "show", name)).Error, StringComparison.Ordinal);
    }

    /// <summary>Appends some lines to each of four files.</summary>
    private void Grow(int count = 500)
    {
        for (var file = 0; file < 4; file++)
        {
            var lines = Enumerable.Range(_lines.Count, count).Select(i => $"line {i} has word{i % 100}").ToList();
            File.AppendAllLines(Path.Combine(Input, $"{file}.txt"), lines);
            _lines.AddRange(lines);
        }
    }

    private async Task WaitForEventsAsync(StreamJob job)
    {
        while (await job.GetStatusAsync(Ended) is var status && status.Events < _lines.Count)
        {
            Assert.True(status.State == StreamState.Running, $"{status}");
            await Task.Delay(100, Ended);
        }
    }

    private void AssertEachOnce()
    {
        var expected = _lines.SelectMany(line => line.Split(' ')).CountBy(word => word)
            .ToDictionary(pair => pair.Key, pair => (long)pair.Value);
        var counts = new Dictionary<string, long>();
        foreach (var line in File.ReadLines(Counts))
        {
            using var pair = JsonDocument.Parse(line);
            var (word, count) = (pair.RootElement.GetProperty("Key").GetString()!, pair.RootElement.GetProperty("Value").GetInt64());
            Assert.True(count > counts.GetValueOrDefault(word),
                $"{word} was {counts.GetValueOrDefault(word)} times there, and is so {count} times.");
            counts[word] = count;
        }

        Assert.Equal(expected.Order(ByKey), counts.Order(ByKey));
        Assert.Equal(_lines.Order(StringComparer.Ordinal), File.ReadLines(Copy).Order(StringComparer.Ordinal));
    }

    private static Comparer<KeyValuePair<string, long>> ByKey { get; } = Comparer<KeyValuePair<string, long>>.Create(
        (one, other) => string.CompareOrdinal(one.Key, other.Key));
}
