using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Results;
using Cluster.Benchmarks.Servers;
using Cluster.Registers;
using Cluster.TestKit.Silos;
using Grpc.Core;

namespace Cluster.Benchmarks.Registers;

/// <summary>Compares with etcd the memory and disk usage of many registers, and the time to catch up after a disk is replaced.</summary>
internal sealed class RegisterSizeCommand(int count, int valueBytes, CancellationToken cancellationToken)
{
    private const int NameBytes = 16;

    /// <summary>A delay that lets the servers release the buffers that they used under load.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(15);

    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(30) };

    public static Command Create()
    {
        var count = new Option<int>("--count") { Description = "How many registers.", DefaultValueFactory = _ => 1_000_000 };
        var bytes = new Option<int>("--bytes") { Description = "The size of each value.", DefaultValueFactory = _ => 100 };
        var peers = new Option<string>("--peers") { Description = "etcd, or none.", DefaultValueFactory = _ => "etcd" };
        var expiring = new Option<bool>("--expiring") { Description = "Let them expire after 5 s, and measure what is left." };
        var runs = new Option<int>("--runs") { Description = "Restarts and new disks of each contender.", DefaultValueFactory = _ => 5 };
        var command = new Command("register-size", "Memory and disk of many registers, and the time to replace a disk, beside etcd.")
        {
            count, bytes, peers, expiring, runs,
        };
        command.SetAction((arguments, cancellationToken) =>
            new RegisterSizeCommand(arguments.GetValue(count), arguments.GetValue(bytes), cancellationToken)
                .RunAsync(arguments.GetValue(runs), arguments.GetValue(peers) == "etcd", arguments.GetValue(expiring)));
        return command;
    }

    private static double Resident(IEnumerable<int> processes) => processes.Max(id =>
    {
        using var process = Process.GetProcessById(id);
        return process.WorkingSet64;
    });

    private static long OnDisk(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    private static async Task<double> TimeAsync(string what, Func<Task> work)
    {
        var began = Stopwatch.GetTimestamp();
        await work();
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        Console.WriteLine($"{what}: {seconds:F1} s");
        return seconds;
    }

    /// <summary>The contenders take turns. Each is killed at the end of its turn, and restarts in its next one.</summary>
    private async Task RunAsync(int runs, bool withEtcd, bool isExpiring)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, cancellationToken);
        await using var etcd = new EtcdServers();
        var cluster = await FillClusterAsync(silos, isExpiring);
        var peer = withEtcd && !isExpiring ? await FillEtcdAsync(etcd, new DirectoryInfo(silos.Folder)) : null;
        List<Recovery> own = [], other = [];
        for (var run = 0; run < (isExpiring ? 1 : runs); run++)
        {
            own.Add(await cluster());
            if (peer is not null)
                other.Add(await peer());
        }

        foreach (var (name, turns) in new[] { ("Cluster", own), ("etcd", other) }.Where(one => one.Item2.Count > 0))
        {
            Figures.Add("restart of all", name, ("time", "s", turns.Select(turn => turn.Restart)));
            Figures.Add("a new disk catches up", name, ("time", "s", turns.Select(turn => turn.NewDisk)));
        }
    }

    /// <summary>Writes the registers, kills the silos, and returns the function that runs one turn.</summary>
    private async Task<Func<Task<Recovery>>> FillClusterAsync(SiloProcesses silos, bool isExpiring)
    {
        var registers = (await silos.ConnectAsync(cancellationToken)).Registers;
        var folder = Path.Combine(silos.Folder, "registers", silos.Silos[2].Name);
        await SettleAsync(silos);
        await WriteAsync(registers, 1000, null);
        var empty = Resident(silos.Silos.Select(silo => silo.Id));

        await TimeAsync("Cluster, writing", () => WriteAsync(registers, count, isExpiring ? TimeSpan.FromSeconds(5) : null));
        if (isExpiring)
            await TimeAsync("Cluster, until the disk holds under 16 MB", () => UntilAsync(() => Task.FromResult(OnDisk(folder) < 16e6)));
        await EndTurnAsync("after writing");
        return async () =>
        {
            var restart = await TimeAsync("Cluster, restart of all", async () =>
            {
                await silos.RestartAllAsync(cancellationToken);
                await SettleAsync(silos);
            });
            await MeasureAsync("after a restart");
            silos.Silos[2].Kill();
            Directory.Delete(folder, recursive: true);
            await Task.Delay(TimeSpan.FromSeconds(5), cancellationToken);
            var newDisk = await TimeAsync("Cluster, from the start on a new disk until settled", async () =>
            {
                await silos.RestartAsync(2, cancellationToken);
                await SettleAsync(silos);
            });
            await EndTurnAsync("with a new disk");
            return new Recovery(restart, newDisk);
        };

        Task MeasureAsync(string when) => MeasureSizeAsync(when, "Cluster", silos.Silos.Select(silo => silo.Id), empty, folder);

        async Task EndTurnAsync(string when)
        {
            await MeasureAsync(when);
            await silos.DisconnectAsync();
            foreach (var silo in silos.Silos)
                silo.Kill();
        }
    }

    /// <summary>As <see cref="FillClusterAsync"/>. Returns null if etcd is not installed.</summary>
    private async Task<Func<Task<Recovery>>?> FillEtcdAsync(EtcdServers etcd, DirectoryInfo folder)
    {
        if (await etcd.StartAsync(folder, cancellationToken) is not { } nodes)
            return null;
        await ReadFromAllAsync(nodes);
        var empty = Resident(etcd.ProcessIds);
        using var keys = new EtcdKeys(nodes);

        // Few keys in each transaction: etcd keeps up to 100,000 of them in memory.
        await TimeAsync("etcd, writing", () => InBatchesAsync(count, 8, 128, (batch, names) => keys.PutAsync(batch, names, Value())));
        await MeasureAsync("after writing");
        await etcd.KillAllAsync();
        return async () =>
        {
            var restart = await TimeAsync("etcd, restart of all", async () =>
            {
                await etcd.StartAllAsync(cancellationToken);
                await ReadFromAllAsync(nodes);
            });
            await MeasureAsync("after a restart");
            await etcd.LoseDiskAsync(cancellationToken);
            var newDisk = await TimeAsync("etcd, from the start on a new disk until it reads", async () =>
            {
                await etcd.StartEmptyAsync(cancellationToken);
                await ReadFromAllAsync(nodes);
            });
            await MeasureAsync("with a new disk");
            await etcd.KillAllAsync();
            return new Recovery(restart, newDisk);
        };

        Task MeasureAsync(string when) => MeasureSizeAsync(when, "etcd", etcd.ProcessIds, empty, etcd.FolderOf(2));
    }

    /// <summary>Measures once the resident memory of the largest process per register, excluding name and value.</summary>
    private async Task MeasureSizeAsync(string when, string contender, IEnumerable<int> processes, double empty, string folder)
    {
        if (Figures.All.Any(figure => figure.Workload == when && figure.Contender == contender))
            return;

        await Task.Delay(Rest, cancellationToken);
        Figures.Add(when, contender,
            ("overhead", "B", [((Resident(processes) - empty) / count) - NameBytes - valueBytes]),
            ("disk", "MB", [OnDisk(folder) / 1e6]),
            ("empty", "MB", [empty / 1e6]));
    }

    private byte[] Value() => new byte[valueBytes];

    private Task WriteAsync(ClusterRegisters registers, int total, TimeSpan? timeToLive) => InBatchesAsync(total, 250, 4, (_, names) =>
        registers.WriteManyAsync(names.Select(name => KeyValuePair.Create(name, Value())), null, timeToLive, default, cancellationToken));

    private Task InBatchesAsync(int total, int size, int callers, Func<int, IEnumerable<string>, Task> write) => Parallel.ForEachAsync(
        Enumerable.Range(0, total).Chunk(size).Index(),
        new ParallelOptions { MaxDegreeOfParallelism = callers, CancellationToken = cancellationToken },
        async (batch, _) => await write(batch.Index, batch.Item.Select(number => $"register/{number:d7}")));

    private Task SettleAsync(SiloProcesses silos) => UntilAsync(async () =>
    {
        foreach (var silo in silos.Silos)
        {
            using var answer = await Http.GetAsync(new Uri(silo.Url, "settled"), cancellationToken);
            if (!answer.IsSuccessStatusCode)
                return false;
        }

        return true;
    });

    /// <summary>A node answers a linearizable read only when it has applied all that was committed.</summary>
    private Task ReadFromAllAsync(IReadOnlyList<Uri> nodes) => UntilAsync(async () =>
    {
        using var keys = new EtcdKeys(nodes);
        try
        {
            await Task.WhenAll(nodes.Select((_, node) => keys.GetAsync(node, "register", isSerializable: false)));
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    });

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
            await Task.Delay(100, cancellationToken);
    }

    /// <summary>The seconds that one turn's recoveries took.</summary>
    private readonly record struct Recovery(double Restart, double NewDisk);
}
