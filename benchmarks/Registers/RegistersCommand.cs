using System.CommandLine;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Registers.Akka;
using Cluster.Benchmarks.Results;
using Cluster.Benchmarks.Servers;
using Cluster.Registers;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Registers;

/// <summary>
/// Compares registers with etcd, replicated Redis and Akka.NET Distributed Data in the same run. Measures several consistency levels on
/// three silos, both from a client and from inside a silo.
/// </summary>
internal static class RegistersCommand
{
    private const int ValueBytes = 100;

    private static readonly string[] AllPeers = ["etcd", "redis", "akka"];
    private static readonly byte[] Value = new byte[ValueBytes];
    private static readonly string Text = new('x', ValueBytes);

    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double>("--seconds") { Description = "How long a run is.", DefaultValueFactory = _ => 1 };
        var warmUp = new Option<double>("--warm-up")
        {
            Description = "How long each contender runs before that, in seconds.",
            DefaultValueFactory = _ => 8,
        };
        var settle = new Option<double>("--settle")
        {
            Description = "How long it runs before the first workload, in seconds: "
                + "the just-in-time compilers of four processes take half of two processors for some 35 s.",
            DefaultValueFactory = _ => 40,
        };
        var callers = new Option<int>("--callers") { Description = "Callers of the workloads with many.", DefaultValueFactory = _ => 64 };
        var peers = new Option<string>("--peers")
        {
            Description = "Which of etcd, redis, akka; none for Cluster alone.",
            DefaultValueFactory = _ => string.Join(',', AllPeers),
        };
        var only = new Option<string[]>("--only")
        {
            Description = "Only workloads whose titles have one of these texts.",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [""],
        };
        var beside = BesideClusters.CreateOption();
        var command = new Command("registers", "Reads and writes of registers, at several levels, beside etcd, Redis and Akka.NET.")
        {
            runs, seconds, warmUp, settle, callers, peers, only, beside,
        };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            arguments.GetValue(runs),
            TimeSpan.FromSeconds(arguments.GetValue(seconds)),
            TimeSpan.FromSeconds(arguments.GetValue(warmUp)),
            TimeSpan.FromSeconds(arguments.GetValue(settle)),
            arguments.GetValue(callers),
            arguments.GetRequiredValue(peers).Split(','),
            arguments.GetRequiredValue(only),
            arguments.GetRequiredValue(beside),
            cancellationToken));
        return command;
    }

    private static async Task RunAsync(
        int runs, TimeSpan duration, TimeSpan warmUp, TimeSpan settle, int callers, string[] peers, string[] only, string[] beside,
        CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        try
        {
            await using var etcd = new EtcdServers();
            using var keys = peers.Contains("etcd") && await etcd.StartAsync(folder, cancellationToken) is { } nodes
                ? new EtcdKeys(nodes)
                : null;
            await using var redis = peers.Contains("redis") ? await RedisReplicas.StartAsync(folder, callers, cancellationToken) : null;
            await using var akka = peers.Contains("akka") ? await AkkaNodes.StartAsync(cancellationToken) : null;

            if (!only.All(text => text.Contains("silo", StringComparison.Ordinal)))
            {
                await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, cancellationToken);
                await using var besides = new BesideClusters();
                await besides.StartAsync(beside, 3, cancellationToken);
                (string, ClusterRegisters)[] clusters =
                [
                    ("Cluster", (await silos.ConnectAsync(cancellationToken)).Registers),
                    .. besides.All.Select(other => (other.Name, other.Client.Registers)),
                ];
                await CompareAsync(FromAClient(clusters, keys, redis, akka?.Here, callers), only, runs, duration, warmUp, settle);
            }

            if (only.Any(text => text is "" || text.Contains("silo", StringComparison.Ordinal)))
            {
                await using var silo = await LocalSilo.StartAsync(cancellationToken);
                await CompareAsync(InASilo(silo.Registers, akka?.Here, callers), only, runs, duration, warmUp, settle);
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static IEnumerable<RegisterWorkload> FromAClient(
        (string Name, ClusterRegisters Registers)[] clusters, EtcdKeys? etcd, RedisReplicas? redis, AkkaNode? akka, int callers)
    {
        foreach (var count in new[] { callers, 1 })
        {
            yield return Workload("strong write", count, Write(ConsistencyLevel.Strong),
                etcd is null ? null : new("etcd", (caller, name) => etcd.PutAsync(caller, name, Value)),
                redis is null ? null : new("Redis", (caller, name) => redis.SetAsync(caller, name, Value)),
                akka is null ? null : new("Akka", (_, name) => akka.WriteAsync(name, Text, ofMajority: true)));
            yield return Workload("strong read", count, Read(ConsistencyLevel.Strong),
                etcd is null ? null : new("etcd", (caller, name) => etcd.GetAsync(caller, name, isSerializable: false)),
                akka is null ? null : new("Akka", (_, name) => akka.ReadAsync(name, ofMajority: true)));
            yield return Workload("eventual read", count, Read(ConsistencyLevel.Eventual),
                etcd is null ? null : new RegisterContender("etcd", (caller, name) => etcd.GetAsync(caller, name, isSerializable: true)));
            yield return Workload("bounded read", count, Read(ConsistencyLevel.BoundedStaleness(TimeSpan.FromSeconds(1))));
            yield return Workload("eventual write", count, Write(ConsistencyLevel.Eventual));
            yield return Workload("weak write", count, Write(ConsistencyLevel.Weak));
        }

        RegisterContender[] Write(ConsistencyLevel level) => Array.ConvertAll(clusters, cluster =>
            new RegisterContender(cluster.Name, async (_, name) => await cluster.Registers.Get<byte[]>(name).WriteAsync(Value, level)));
        RegisterContender[] Read(ConsistencyLevel level) => Array.ConvertAll(clusters, cluster =>
            new RegisterContender(cluster.Name, async (_, name) => await cluster.Registers.Get<byte[]>(name).ReadAsync(level)));
    }

    private static IEnumerable<RegisterWorkload> InASilo(ClusterRegisters registers, AkkaNode? akka, int callers)
    {
        foreach (var count in new[] { callers, 1 })
        {
            yield return Workload("in-silo weak write", count, Write(ConsistencyLevel.Weak),
                akka is null ? null : new RegisterContender("Akka", (_, name) => akka.WriteAsync(name, Text, ofMajority: false)));
            yield return Workload("in-silo eventual read", count, Read(ConsistencyLevel.Eventual),
                akka is null ? null : new RegisterContender("Akka", (_, name) => akka.ReadAsync(name, ofMajority: false)));
            yield return Workload("in-silo write in memory", count, Write(ConsistencyLevel.Eventual, RegisterDurability.Replicated));
            yield return Workload("in-silo write to one disk", count, Write(ConsistencyLevel.Eventual));
            yield return Workload("in-silo write to a majority", count, Write(ConsistencyLevel.Strong));
            yield return Workload("in-silo read of a majority", count, Read(ConsistencyLevel.Strong));
        }

        RegisterContender[] Write(ConsistencyLevel level, RegisterDurability durability = RegisterDurability.Durable) =>
            [new("Cluster", async (_, name) => await registers.Get<byte[]>(name, durability).WriteAsync(Value, level))];
        RegisterContender[] Read(ConsistencyLevel level) =>
            [new("Cluster", async (_, name) => await registers.Get<byte[]>(name).ReadAsync(level))];
    }

    private static RegisterWorkload Workload(string operation, int callers, RegisterContender[] own, params RegisterContender?[] peers) =>
        new($"{operation}, {callers} {(callers == 1 ? "caller" : "callers")}", callers, [.. own, .. peers.OfType<RegisterContender>()]);

    private static async Task CompareAsync(
        IEnumerable<RegisterWorkload> workloads, string[] only, int runs, TimeSpan duration, TimeSpan warmUp, TimeSpan settle)
    {
        // The first workload writes. Use it to create every register that later workloads read.
        var all = workloads.ToList();
        await Task.WhenAll(all[0].Contenders.Select(RegisterWorkload.TouchAllAsync));
        var chosen = all.Where(workload => only.Any(text => workload.Title.Contains(text, StringComparison.Ordinal)));
        foreach (var (index, workload) in chosen.Index())
            await CompareAsync(workload, runs, duration, index == 0 && settle > warmUp ? settle : warmUp);
    }

    /// <summary>Runs the contenders in turn. Each first gets a longer, unmeasured warm-up run.</summary>
    private static async Task CompareAsync(RegisterWorkload workload, int runs, TimeSpan duration, TimeSpan warmUp)
    {
        var measured = workload.Contenders.ToDictionary(contender => contender, _ => new List<RegisterRun>());
        for (var run = -1; run < runs; run++)
        {
            foreach (var contender in workload.Contenders)
            {
                GC.Collect();
                var result = await workload.RunAsync(contender, run < 0 ? warmUp : duration);
                if (run >= 0)
                    measured[contender].Add(result);
            }
        }

        foreach (var (contender, own) in measured)
        {
            Figures.Add(workload.Title, contender.Name,
                ("rate", "/s", own.Select(run => run.PerSecond)),
                ("p50", "us", own.Select(run => run.Microseconds(.5))),
                ("p99", "us", own.Select(run => run.Microseconds(.99))),
                ("processor", "us", own.Select(run => run.ProcessorMicroseconds).OfType<double>()));
        }
    }
}
