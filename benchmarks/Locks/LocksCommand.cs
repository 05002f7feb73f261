using System.CommandLine;
using Cluster.Benchmarks.Measuring;
using Cluster.Locks;
using Cluster.Locks.Session;
using Cluster.TestKit.Silos;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Benchmarks.Locks;

/// <summary>Compares locks with other lock services in the same run, using one client process and separate silo processes.</summary>
internal static class LocksCommand
{
    private const int Names = 1000;

    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double>("--seconds") { Description = "How long a run is.", DefaultValueFactory = _ => 1.5 };
        var warmUp = new Option<double>("--warm-up")
        {
            Description = "How long each contender runs before it is measured.",
            DefaultValueFactory = _ => 5,
        };
        var callers = new Option<int>("--callers") { Description = "Callers of the workloads with many.", DefaultValueFactory = _ => 64 };
        var silos = new Option<int>("--silos") { Description = "Silo processes.", DefaultValueFactory = _ => 2 };
        var peers = new Option<string>("--peers")
        {
            Description = "Which others: redis, postgres and etcd with commas between, or none.",
            DefaultValueFactory = _ => "redis,postgres,etcd",
        };
        var only = new Option<string[]>("--only")
        {
            Description = "Which workloads: shared, own, one, alone, sticky, memory. All by default.",
            DefaultValueFactory = _ => ["shared", "own", "one", "alone", "sticky", "memory"],
            AllowMultipleArgumentsPerToken = true,
        };
        only.AcceptOnlyFromAmong("shared", "own", "one", "alone", "sticky", "memory");
        var tls = new Option<DirectoryInfo?>("--tls")
        {
            Description = "Also measure encrypted connections, with the certificates that 'cluster certificates DIR' made.",
        };
        var beside = BesideClusters.CreateOption();
        var command = new Command("locks", "Locks beside DistributedLock on Redis and PostgreSQL, and etcd.")
        {
            runs, seconds, warmUp, callers, silos, peers, only, tls, beside,
        };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            arguments.GetValue(runs),
            TimeSpan.FromSeconds(arguments.GetValue(seconds)),
            TimeSpan.FromSeconds(arguments.GetValue(warmUp)),
            arguments.GetValue(callers),
            arguments.GetValue(silos),
            arguments.GetRequiredValue(peers).Split(','),
            arguments.GetRequiredValue(only),
            arguments.GetValue(tls)?.FullName,
            arguments.GetRequiredValue(beside),
            cancellationToken));
        return command;
    }

    private static async Task RunAsync(
        int runs, TimeSpan duration, TimeSpan warmUp, int callers, int siloCount, string[] peers, string[] only, string? tls,
        string[] beside, CancellationToken cancellationToken)
    {
        if (only.Contains("memory"))
            LockMemory.Measure();

        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        try
        {
            await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, siloCount, cancellationToken);
            var cluster = await silos.ConnectAsync(cancellationToken);
            await using var others = new LockPeers(folder);
            await StartAsync(others, peers, callers, cancellationToken);

            await using var besides = new BesideClusters();
            await besides.StartAsync(beside, siloCount, cancellationToken);
            await using var encrypted = tls is null ? null : await SiloProcesses.StartAsync(
                NodeAssembly.Path,
                siloCount,
                cancellationToken,
                new Dictionary<string, string>
                {
                    ["Cluster__Tls__CertificateFile"] = Path.Combine(tls, "silo.pem"),
                    ["Cluster__Tls__TrustedIssuers"] = Path.Combine(tls, "issuer.pem"),
                });
            List<(string Name, SiloProcesses Silos, ClusterClient Client)> clusters = [("Cluster", silos, cluster), .. besides.All];
            if (encrypted is not null)
                clusters.Add(("with TLS", encrypted, await encrypted.ConnectAsync(cancellationToken)));

            ILockContender[] own = [.. clusters.Select(one => new ClusterContender(one.Name, one.Client.Locks, one.Silos))];
            ILockContender[] strict = [.. clusters.Select(one => new ClusterContender(one.Name, Strict(one.Client), one.Silos))];
            ILockContender[] all = [.. own, .. others.Contenders];
            var (comparison, many) = (new LockComparison(runs, duration, warmUp), $"{callers} callers");
            foreach (var (key, workload, contenders) in new (string, LockWorkload, ILockContender[])[]
            {
                ("shared", new($"{many}, {Names:N0} names", callers, (_, random) => $"shared/{random.Next(Names)}"), all),
                ("own", new($"{many}, own names", callers, (caller, random) => $"own/{caller}/{random.Next(Names / callers)}"), all),
                ("one", new($"{many}, 1 name", callers, (_, _) => "one"), [.. strict, .. others.Contenders]),
                ("one", new($"{many}, 1 name, local hand-off", callers, (_, _) => "one"), own),
                ("alone", new("1 caller", 1, (_, random) => $"alone/{random.Next(Names)}"), all),
            })
            {
                if (only.Contains(key))
                    await comparison.RunAsync(workload, contenders, cancellationToken);
            }

            if (only.Contains("sticky"))
                StickyReacquire.Measure(cluster, runs, duration);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Disables local hand-off, so that callers contend for a lock as separate processes would.</summary>
    private static ClusterLocks Strict(ClusterClient cluster) =>
        new(new LockSession(
            cluster.Grains, TimeProvider.System, NullLogger<LockSession>.Instance, new ClusterLocksClientOptions { PassedOnLocally = 0 },
            cluster.Locks.Session.Links));

    private static async Task StartAsync(LockPeers others, string[] peers, int callers, CancellationToken cancellationToken)
    {
        foreach (var peer in peers)
        {
            await (peer switch
            {
                "redis" => others.StartRedisAsync(cancellationToken),
                "postgres" => others.StartPostgresAsync(cancellationToken),
                "etcd" => others.StartEtcdAsync(callers, cancellationToken),
                "none" => Task.CompletedTask,
                _ => throw new ArgumentException($"--peers {peer} is not one of redis, postgres, etcd and none."),
            });
        }
    }
}
