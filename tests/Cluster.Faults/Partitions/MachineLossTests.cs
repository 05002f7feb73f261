using System.Diagnostics;
using Cluster.Faults.Registers;
using Cluster.Faults.Silos;
using Cluster.Faults.Transactions;
using Cluster.Locks;
using Cluster.Sagas;
using Cluster.Sql;
using Cluster.TestKit.Silos;
using Trips;
using static Cluster.Faults.Partitions.MixedLoad;

namespace Cluster.Faults.Partitions;

/// <summary>
/// Loses one of the three machines of the deployment guide under load. Each has a silo, a Redis server and a Sentinel. The first also has
/// PostgreSQL and Redis' primary. The tests print how long recovery took.
/// </summary>
public sealed class MachineLossTests(ITestOutputHelper output)
{
    /// <summary>Enough lock names to cover all shards.</summary>
    private const int Names = 256;

    private const int Bookings = 12;
    private const string LostDatabase = "Grain storage 'Default' (PostgreSQL) does not answer";

    private static readonly Kind[] Everything = Enum.GetValues<Kind>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestTheory]
    [InlineData("silo-1")]
    [InlineData("silo-2")]
    [InlineData("silo-3")]
    public async Task Machine_LostForGood_CostsNoHolderItsLock_AndAllCoordinationGoesOn(string machine)
    {
        await using var cluster = await StartAsync();
        var client = await cluster.ConnectAsync();
        await Stock.OpenAsync(client, "Oslo", 100, 100, 100, Token);
        await BookAsync(client, "before");
        var held = await AcquireAsync(client, "held");
        await using var load = await MixedLoad.StartAsync(cluster);
        await load.WorksAsync(0, Everything);
        var interrupted = BookAsync(client, "during");

        var lostAt = RegisterLoad.Now();
        await cluster.LoseMachineAsync(machine);

        await Task.WhenAll(
            OutlastAsync(held),
            TimeAsync("the sagas that were running end", interrupted),
            TimeAsync("new sagas end", BookAsync(client, "after")),
            TimeAsync("other locks are granted", AcquireAsync(client, "free")),
            TimeAsync("new participants commit", RepeatAsync(() => BankLoad.OpenAsync(client, bank: -1, Keys))),
            TimeAsync("a client that starts at once connects", cluster.ConnectAsync()),
            load.WorksAsync(lostAt, Everything));
        var newcomer = await cluster.ConnectAsync();
        Assert.All(
            await Task.WhenAll(held.Select(one => newcomer.Locks.TryAcquireAsync(one.Name, TimeSpan.Zero, Token).AsTask())), Assert.Null);
        Assert.Equal(100 - (3 * Bookings), await Stock.LeftAsync(newcomer, "hotel", "Oslo", Token));
        await load.CheckAsync($"lost-{machine}");
        output.WriteLine($"all keys of the load are used within: {load.DescribeFirstUses(lostAt)}");
        output.WriteLine($"{load}");

        async Task TimeAsync(string what, Task work)
        {
            await work;
            output.WriteLine($"{what} after {Seconds(RegisterLoad.Now() - lostAt)}");
        }
    }

    [LongestFact]
    public async Task Machine_ThatReturnsWithTheOldPrimary_RejoinsTheSameCluster()
    {
        await using var cluster = await StartAsync();
        await using var load = await MixedLoad.StartAsync(cluster);
        await load.WorksAsync(0, Everything);
        var client = await cluster.ConnectAsync();
        cluster.Node("silo-1").Exit.Allow(SiloExit.Evicted);

        await cluster.Network!.SetLinkAsync("silo-1", isUp: false);
        await ListsAsync(client, "silo-2", "silo-3");
        await cluster.Network.SetLinkAsync("silo-1", isUp: true);

        await ListsAsync(await cluster.ConnectAsync(), "silo-2", "silo-3");
        await Eventually.TrueAsync(() => cluster.Node("silo-1").HasExited, "silo-1 learns that it was evicted, and ends");
        await cluster.StartAsync("silo-1");
        await ListsAsync(client, StandingSilos.Names);
        Assert.NotEqual("silo-1", await cluster.Sentinels.SettleAsync());
        await load.WorksAsync(RegisterLoad.Now(), Everything);
        await load.CheckAsync("returned");
    }

    [LongestFact]
    public async Task Commands_WithoutPostgresAndThenWithoutRedis_SayWhatTheyWaitFor()
    {
        await using var cluster = await StartAsync(NodeProcess.NodeAssembly());
        using var folder = new TemporaryFolder();
        var client = await cluster.ConnectAsync();
        await client.Registers.Get<string>("greeting").WriteAsync("hello", cancellationToken: Token);

        await cluster.LoseMachineAsync("silo-1");
        await ListsAsync(client, "silo-2", "silo-3");

        await Task.WhenAll(
            FailsAsync(() => client.Data.Get("job").GetStatusAsync(Token)),
            FailsAsync(() => client.Sql.ExecuteAsync(SqlQuery.FromText("DROP TABLE sales"), Token)),
            SaysAsync(cluster, "hello", "register", "get", "greeting"),
            SaysAsync(cluster, LostDatabase, "status"),
            SaysAsync(cluster, LostDatabase, "sql", "SELECT * FROM sales"),
            SaysAsync(cluster, LostDatabase, "wordcount", folder.Write("words.txt", "one two")));

        await cluster.LoseMachineAsync("silo-2");

        var redis = $"Redis at {cluster.Network!.AddressOf("silo-1")}:26379";
        await Task.WhenAll(SaysAsync(cluster, redis, "status"), SaysAsync(cluster, redis, "register", "get", "greeting"));

        async Task FailsAsync(Func<Task> work)
        {
            var failure = await Assert.ThrowsAnyAsync<Exception>(work);
            output.WriteLine($"{failure.GetType().Name}: {failure.Message}");
            Assert.Contains(LostDatabase, failure.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<NodeCluster> StartAsync(string? program = null)
    {
        var cluster = (await NodeCluster.OnMachinesAsync(StandingSilos.Names))
            .Running(program ?? NodeProcess.AssemblyOf("tests", "Cluster.Bank"))
            .With("Cluster:Sagas:Assemblies:0", typeof(TripSaga).Assembly.Location);
        try
        {
            Assert.Equal("silo-1", await cluster.Sentinels.SettleAsync());
            foreach (var silo in await Task.WhenAll(StandingSilos.Names.Select(cluster.StartAsync)))
                await Eventually.TrueAsync(async () => await silo.ProbeAsync("/settled") == 200, $"{silo.Name} is settled");

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static Task ListsAsync(ClusterClient client, params string[] names) => Eventually.GivesAsync(
        () => client.Silos.ListAsync(cancellationToken: Token), silos => silos.Select(silo => silo.Name).SequenceEqual(names));

    private static Task<LockHandle[]> AcquireAsync(ClusterClient client, string prefix) =>
        Task.WhenAll(Enumerable.Range(0, Names).Select(number => client.Locks.AcquireAsync($"{prefix}/{number}", Token).AsTask()));

    private static Task BookAsync(ClusterClient client, string prefix) => Task.WhenAll(Enumerable.Range(0, Bookings).Select(
        number => RepeatAsync(async () =>
        {
            var id = $"{prefix}-{number}";
            await client.Sagas.StartAsync("TripSaga", id, new Trip { Traveller = id, Destination = "Oslo", Budget = 1000 }, Token);
            Assert.Equal(SagaState.Completed, (await client.Sagas.Get(id).WaitAsync<Trip>(Token)).State);
        })));

    /// <summary>A call that was on its way to the lost machine may fail.</summary>
    private static async Task RepeatAsync(Func<Task> work)
    {
        ClusterException? last = null;
        await Eventually.TrueAsync(
            async () =>
            {
                try
                {
                    await work();
                    return true;
                }
                catch (ClusterException failure)
                {
                    last = failure;
                    return false;
                }
            },
            () => $"the work no longer fails with {last}");
    }

    /// <summary>Waits until every lease has been renewed beyond the end of those that were granted before the loss.</summary>
    private async Task OutlastAsync(LockHandle[] held)
    {
        var (end, least) = (held.Max(one => one.LeaseExpiry) + TimeSpan.FromSeconds(1), TimeSpan.MaxValue);
        await Eventually.TrueAsync(
            () =>
            {
                var first = held.Min(one => one.LeaseExpiry);
                var left = first - TimeProvider.System.GetUtcNow();
                least = left < least ? left : least;
                return first > end || held.Any(one => !one.IsHeld);
            },
            "all leases are renewed");
        output.WriteLine($"the shortest lease had {Seconds((long)least.TotalNanoseconds)} left");
        Assert.Equal(Names, held.Count(one => one.IsHeld));
    }

    /// <summary>Runs a command of the CLI, which must print the words.</summary>
    private async Task SaysAsync(NodeCluster cluster, string words, params string[] command)
    {
        var start = new ProcessStartInfo("dotnet", [NodeProcess.AssemblyOf("src", "Cluster.Cli"), .. command]);
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        foreach (var (key, value) in cluster.Settings)
            start.Environment[key.Replace(":", "__", StringComparison.Ordinal)] = value;

        using var cli = Process.Start(start)!;
        var said = string.Concat(await Task.WhenAll(cli.StandardOutput.ReadToEndAsync(Token), cli.StandardError.ReadToEndAsync(Token)));
        output.WriteLine($"cluster {string.Join(' ', command)}\n{said}");
        Assert.DoesNotContain("Unexpected", said, StringComparison.Ordinal);

        // The CLI wraps long lines.
        Assert.Contains(words, string.Join(' ', said.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);
    }
}
