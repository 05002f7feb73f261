using System.Collections.Concurrent;
using System.CommandLine;
using System.Diagnostics;
using Cluster.Benchmarks.Results;
using Cluster.Benchmarks.Scale;

namespace Cluster.Benchmarks.Overload;

/// <summary>Runs steady, mixed work in real time, and prints the silos' memory and disk use for each minute.</summary>
internal static class SoakCommand
{
    public static Command Create()
    {
        var minutes = new Option<int>("--minutes") { Description = "How long it runs.", DefaultValueFactory = _ => 60 };
        var command = new Command("soak", "Memory and disk of three silos under steady, mixed work.") { minutes };
        command.SetAction((arguments, cancellationToken) => RunAsync(arguments.GetValue(minutes), cancellationToken));
        return command;
    }

    private static async Task RunAsync(int minutes, CancellationToken cancellationToken)
    {
        await using var silos = await OverloadCommand.StartSilosAsync(
            new()
            {
                ["Cluster__Sagas__KeepFor"] = $"{SoakWork.KeepFor}",
                ["Cluster__Backup__Path"] = "store://main/backups",
                ["Cluster__Backup__Period"] = "00:02:00",
                ["Cluster__Backup__Keep"] = "2",
                ["Cluster__Backup__Tables"] = "true",
            },
            cancellationToken);
        var connected = await ScaleCluster.ConnectAsync(silos, cancellationToken);
        var (work, failures) = (new SoakWork(connected.Client), new ConcurrentQueue<string>());
        await work.PrepareAsync();
        await using var held = await connected.Client.Locks.AcquireAsync("held", cancellationToken);
        await using var lease = connected.Client.Registers.CreateLease();
        await lease.WriteAsync("leased", true, cancellationToken);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var working = Task.WhenAll(work.Kinds.Select(kind => RepeatAsync(kind, failures, over.Token)));

        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1));
        for (var minute = 1; minute <= minutes && await timer.WaitForNextTickAsync(cancellationToken); minute++)
        {
            var folder = new DirectoryInfo(silos.Folder);
            Figures.Add($"minute {minute}", "Cluster",
                ("memory", "MiB", [connected.Processes.Sum(MemoryOf) / 1048576.0]),
                ("logs", "MiB", [SizeOf(folder, "registers")]),
                ("database", "MiB", [SizeOf(folder, "cluster.db")]),
                ("store", "MiB", [SizeOf(folder, "files")]),
                ("failures", "", [failures.Count]));
        }

        await over.CancelAsync();
        await working;
        foreach (var failure in failures.Take(20))
            Console.WriteLine(failure);

        Console.WriteLine($"lock {(held.IsHeld ? "kept" : "LOST")}, lease {(lease.Lost.IsCancellationRequested ? "LOST" : "kept")}, "
            + $"sum of the accounts {await OverloadWork.SumAccountsAsync(connected.Client)}");
    }

    private static async Task RepeatAsync(
        (string Name, TimeSpan Interval, Func<int, Task> Round) kind, ConcurrentQueue<string> failures, CancellationToken over)
    {
        for (var round = 0; !over.IsCancellationRequested; round++)
        {
            var next = Task.Delay(kind.Interval, over);
            try
            {
                await kind.Round(round);
            }
            catch (ClusterException failure)
            {
                failures.Enqueue($"{kind.Name}, round {round}: {failure.Message}");
            }

            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static long MemoryOf(int id)
    {
        using var process = Process.GetProcessById(id);
        return process.WorkingSet64;
    }

    /// <summary>The MiB of the entries whose names begin with a prefix. A file may be deleted while it is counted.</summary>
    private static double SizeOf(DirectoryInfo folder, string prefix) => folder.EnumerateFiles("*", SearchOption.AllDirectories)
        .Where(file => file.FullName.StartsWith(Path.Combine(folder.FullName, prefix), StringComparison.Ordinal) && file.Exists)
        .Sum(file => file.Length) / 1048576.0;
}
