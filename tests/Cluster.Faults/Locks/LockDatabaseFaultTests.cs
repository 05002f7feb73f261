using System.Diagnostics;
using Cluster.Faults.Silos;
using Cluster.TestKit.Silos;
using Npgsql;

namespace Cluster.Faults.Locks;

/// <summary>
/// Checks the lock history of running clients while PostgreSQL is down or loses its data. CLUSTER_LOCK_OUTAGE_SECONDS sets the minimum
/// length of the outage.
/// </summary>
public sealed class LockDatabaseFaultTests(ITestOutputHelper output)
{
    private const string InRegisters = "The records of all lock shards are kept in registers";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The default exceeds the time for which a shard may grant locks without checking its record.</summary>
    private static TimeSpan Outage => TimeSpan.FromSeconds(LockFaultTests.Setting("CLUSTER_LOCK_OUTAGE_SECONDS", 6));

    [LongestFact]
    public Task DatabaseKilled_ThenASilo_LocksAreGranted() => RunAsync("locks-database-killed", async (cluster, postgres, run) =>
    {
        await postgres.KillAsync();
        await OutlastAsync(cluster, run);
        await postgres.RestartAsync();
    });

    /// <summary>Every query hangs, as in a network partition.</summary>
    [LongestFact]
    public Task DatabaseHangs_ThenASiloIsKilled_LocksAreGranted() => RunAsync("locks-database-hangs", async (cluster, postgres, run) =>
    {
        await using var connection = new NpgsqlConnection($"{postgres.ConnectionString};Pooling=false");
        await connection.OpenAsync(Token);
        await using var blocking = new NpgsqlCommand("BEGIN; LOCK TABLE OrleansStorage IN ACCESS EXCLUSIVE MODE", connection);
        await blocking.ExecuteNonQueryAsync(Token);
        await OutlastAsync(cluster, run);
    });

    [LongestTheory]
    [InlineData("empty")]
    [InlineData("dump")]
    public Task DatabaseReplaced_AndAllSilosRestarted_RunningClientsGetHigherTokens(string replacement) =>
        RunAsync($"locks-database-{replacement}", async (cluster, postgres, run) =>
        {
            await ExecuteAsync(postgres, "grains", "CREATE TABLE dump AS SELECT * FROM OrleansStorage");

            // Shards get epochs that the dump does not have.
            await cluster.Node("silo-2").StopAsync();
            await AllGrantedAsync(run, "a silo was stopped");
            await cluster.StartAsync("silo-2");

            if (replacement == "dump")
            {
                await ExecuteAsync(postgres, "grains", "DELETE FROM OrleansStorage; INSERT INTO OrleansStorage SELECT * FROM dump");
            }
            else
            {
                await ExecuteAsync(postgres, "postgres", "DROP DATABASE grains WITH (FORCE)");
                await ExecuteAsync(postgres, "postgres", "CREATE DATABASE grains");
            }

            await AllGrantedAsync(run, "the database was replaced");
            await Task.WhenAll(cluster.Nodes.Select(silo => silo.StopAsync()));
            await Task.WhenAll(ThreeSilos.Names.Select(cluster.StartAsync));
            await AllGrantedAsync(run, "all silos were ready again");
        });

    [LongestFact]
    public Task TwoOfThreeSilosKilled_LocksStop_UntilOneIsBack() => RunAsync("locks-minority", async (cluster, _, run) =>
    {
        var client = await cluster.ConnectAsync(only: "silo-1");
        var held = await client.Locks.AcquireAsync("held", Token);
        cluster.Node("silo-2").Kill();
        cluster.Node("silo-3").Kill();

        await Eventually.TrueAsync(() => held.Lost.IsCancellationRequested, "the holder has lost its lock");
        var refused = await Assert.ThrowsAnyAsync<ClusterException>(() => client.Locks.TryAcquireAsync("free", default, Token).AsTask());
        output.WriteLine(refused.Message);

        await cluster.StartAsync("silo-2");
        await AllGrantedAsync(run, "a second silo was ready again");
    });

    private static Task SaidAsync(NodeCluster cluster, string words) =>
        Eventually.TrueAsync(() => cluster.Nodes.Any(silo => silo.Log.Contains(words, StringComparison.Ordinal)), $"a silo says: {words}");

    private static async Task ExecuteAsync(PostgresServer postgres, string database, string sql)
    {
        await using var connection = new NpgsqlConnection($"{postgres.ConnectionString};Database={database};Pooling=false");
        await connection.OpenAsync(Token);
#pragma warning disable CA2100 // The SQL comes from these tests.
        await using var command = new NpgsqlCommand(sql, connection);
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync(Token);
    }

    private async Task RunAsync(string word, Func<NodeCluster, PostgresServer, LockFaultRun, Task> strike)
    {
        await using var cluster = await NodeCluster.ShippedAsync();
        var postgres = cluster.RequireServers().Postgres;
        await Task.WhenAll(ThreeSilos.Names.Select(cluster.StartAsync));
        await SaidAsync(cluster, InRegisters);
        await Eventually.TrueAsync(
            async () => (await Task.WhenAll(cluster.Nodes.Select(silo => silo.ReadHealthAsync()))).All(one => one?.Status == "Healthy"),
            "all silos are healthy");
        await LockFaultTests.RunAsync(cluster, word, output, run => strike(cluster, postgres, run));
    }

    /// <summary>Checks that during the outage a held lock survives a silo crash, and a new client gets locks on all shards.</summary>
    private async Task OutlastAsync(NodeCluster cluster, LockFaultRun run)
    {
        var began = Stopwatch.GetTimestamp();
        await using var held = await (await cluster.ConnectAsync()).Locks.AcquireAsync("held", Token);
        await Eventually.TrueAsync(() => Stopwatch.GetElapsedTime(began) > Outage, "the outage has lasted");
        await AllGrantedAsync(run, $"the database had been away for {Outage}");

        cluster.Node("silo-1").Kill();
        await AllGrantedAsync(run, "silo-1 was killed");
        var newcomer = await cluster.ConnectAsync();
        var asked = Enumerable.Range(0, 256).Select(number => newcomer.Locks.AcquireAsync($"new/{number}", Token).AsTask());
        foreach (var granted in await Task.WhenAll(asked))
            await granted.DisposeAsync();
        Assert.Null(await newcomer.Locks.TryAcquireAsync("held", cancellationToken: Token));
        Assert.True(held.IsHeld);
    }

    private async Task AllGrantedAsync(LockFaultRun run, string after)
    {
        var moment = LockFaultRun.Now();
        await Eventually.TrueAsync(() => run.AreAllGrantedSince(moment), $"every lock is granted after {after}");
        output.WriteLine($"every lock was granted {(LockFaultRun.Now() - moment) / 1e9:F1} s after {after}");
    }
}
