using System.CommandLine;
using System.Diagnostics;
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
        var command = new Command("register-size", "Memory and disk of many registers, and the time to replace a disk, beside etcd.")
        {
            count, bytes, peers, expiring,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            var run = new RegisterSizeCommand(arguments.GetValue(count), arguments.GetValue(bytes), cancellationToken);
            await run.MeasureClusterAsync(arguments.GetValue(expiring));
            if (arguments.GetValue(peers) == "etcd" && !arguments.GetValue(expiring))
                await run.MeasureEtcdAsync();
        });
        return command;
    }

    private static double Resident(IEnumerable<int> processes) => processes.Max(id =>
    {
        using var process = Process.GetProcessById(id);
        return process.WorkingSet64;
    });

    private static long OnDisk(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    private static async Task TimeAsync(string what, Func<Task> work)
    {
        var began = Stopwatch.GetTimestamp();
        await work();
        Console.WriteLine($"{what}: {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s");
    }

    private async Task MeasureClusterAsync(bool isExpiring)
    {
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 3, cancellationToken);
        var registers = (await silos.ConnectAsync(cancellationToken)).Registers;
        var folder = Path.Combine(silos.Folder, "registers", silos.Silos[2].Name);
        await SettleAsync(silos);
        await WriteAsync(registers, 1000, null);
        var empty = Resident(silos.Silos.Select(silo => silo.Id));

        await TimeAsync("Cluster, writing", () => WriteAsync(registers, count, isExpiring ? TimeSpan.FromSeconds(5) : null));
        if (isExpiring)
            await TimeAsync("Cluster, until the disk holds under 16 MB", () => UntilAsync(() => Task.FromResult(OnDisk(folder) < 16e6)));
        await PrintAsync("Cluster, written");
        await TimeAsync("Cluster, restart of all", async () =>
        {
            await silos.RestartAllAsync(cancellationToken);
            await SettleAsync(silos);
        });
        await PrintAsync("Cluster, restarted");
        if (isExpiring)
            return;

        silos.Silos[2].Kill();
        Directory.Delete(folder, recursive: true);
        await Task.Delay(TimeSpan.FromSeconds(5), cancellationToken);
        await TimeAsync("Cluster, from the start on a new disk until settled", async () =>
        {
            await silos.RestartAsync(2, cancellationToken);
            await SettleAsync(silos);
        });
        await PrintAsync("Cluster, disk replaced");

        Task PrintAsync(string when) => PrintSizeAsync(when, silos.Silos.Select(silo => silo.Id), empty, folder);
    }

    private async Task MeasureEtcdAsync()
    {
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        try
        {
            await using var etcd = new EtcdServers();
            if (await etcd.StartAsync(folder, cancellationToken) is not { } nodes)
                return;
            await ReadFromAllAsync(nodes);
            var empty = Resident(etcd.ProcessIds);
            using var keys = new EtcdKeys(nodes);

            // Few keys in each transaction: etcd keeps up to 100,000 of them in memory.
            await TimeAsync("etcd, writing", () => InBatchesAsync(count, 8, 128, (batch, names) => keys.PutAsync(batch, names, Value())));
            await PrintAsync("etcd, written");
            await TimeAsync("etcd, restart of all", async () =>
            {
                await etcd.RestartAllAsync(cancellationToken);
                await ReadFromAllAsync(nodes);
            });
            await PrintAsync("etcd, restarted");
            await etcd.LoseDiskAsync(cancellationToken);
            await TimeAsync("etcd, from the start on a new disk until it reads", async () =>
            {
                await etcd.StartEmptyAsync(cancellationToken);
                await ReadFromAllAsync(nodes);
            });
            await PrintAsync("etcd, disk replaced");

            Task PrintAsync(string when) => PrintSizeAsync(when, etcd.ProcessIds, empty, etcd.FolderOf(2));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Prints the resident memory of the largest process, and its overhead per register, excluding name and value.</summary>
    private async Task PrintSizeAsync(string when, IEnumerable<int> processes, double empty, string folder)
    {
        await Task.Delay(Rest, cancellationToken);
        var resident = Resident(processes);
        var each = (resident - empty) / count - NameBytes - valueBytes;
        Console.WriteLine(
            $"{when}: {resident / 1e6:F0} MB resident ({empty / 1e6:F0} MB empty), {each:F0} bytes a register beside name and value, "
            + $"{OnDisk(folder) / 1e6:F0} MB on disk");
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
}
