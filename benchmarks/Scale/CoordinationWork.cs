using Cluster.Benchmarks.Transactions;
using Cluster.Registers;

namespace Cluster.Benchmarks.Scale;

/// <summary>A fixed list of operations on random keys, shared by 100 callers for each silo.</summary>
internal static class CoordinationWork
{
    public static readonly string[] Rows = ["locks", "writes", "reads", "transfers"];

    private const int Keys = 10_000;
    private const int ComparedKeys = 200;
    private const int CallersPerSilo = 100;

    private static readonly string[] Names = [.. Enumerable.Range(0, Keys).Select(key => $"scale/{key}")];

    public static ScaleWork Create(string row, double size) => row switch
    {
        "locks" => Locks(Draw(200_000 * size)),
        "writes" => Writes(Draw(50_000 * size)),
        "reads" => Reads(Draw(150_000 * size)),
        _ => Transfers(Draw(10_000 * size)),
    };

    private static ScaleWork Locks(int[] keys) => new($"{keys.Length:N0} locks", async run =>
    {
        var grants = new int[Keys];
        await CallAsync(run, keys.Length, async call =>
        {
            await using var held = await run.Cluster.Locks.AcquireAsync(Names[keys[call]]);
            grants[keys[call]]++;
        });
        return ScaleWork.Result(grants.Sum());
    })
    {
        Operations = keys.Length,
    };

    private static ScaleWork Writes(int[] keys) => new($"{keys.Length:N0} strong writes", async run =>
    {
        await CallAsync(run, keys.Length, call => WriteAsync(run, keys[call]));
        return async () => $"{await SumAsync(run, [.. keys.Take(ComparedKeys)])}";
    })
    {
        Operations = keys.Length,
        Prepare = WriteAllAsync,
    };

    private static ScaleWork Reads(int[] keys) =>
        new($"{keys.Length:N0} strong reads", async run => ScaleWork.Result(await SumAsync(run, keys)))
        {
            Operations = keys.Length,
            Prepare = WriteAllAsync,
        };

    private static ScaleWork Transfers(int[] keys) => new($"{keys.Length:N0} transfers", async run =>
    {
        var bank = ClusterTransfers.Create("", run.Cluster);
        await CallAsync(run, keys.Length, call => bank.Transfer(keys[call], (keys[call] + 1 + (call % (Keys - 1))) % Keys));
        await Task.Delay(bank.LateWork, run.Token);
        return async () => $"{await bank.Total(ComparedKeys)}";
    })
    {
        Operations = keys.Length,
        Prepare = run => ClusterTransfers.Create("", run.Cluster).Open(Keys),
    };

    private static int[] Draw(double count) => new Random(1).GetItems<int>([.. Enumerable.Range(0, Keys)], (int)Math.Ceiling(count));

    private static Task WriteAllAsync(ScaleRun run) => CallAsync(run, Keys, key => WriteAsync(run, key));

    private static async Task WriteAsync(ScaleRun run, int key)
    {
        var value = new byte[100];
        BitConverter.TryWriteBytes(value, key + run.Number);
        await run.Cluster.Registers.Get<byte[]>(Names[key]).WriteAsync(value, ConsistencyLevel.Strong);
    }

    private static async Task<long> SumAsync(ScaleRun run, int[] keys)
    {
        var sum = 0L;
        await CallAsync(run, keys.Length, async call =>
        {
            var read = await run.Cluster.Registers.Get<byte[]>(Names[keys[call]]).ReadAsync(ConsistencyLevel.Strong);
            Interlocked.Add(ref sum, BitConverter.ToInt32(read.Value));
        });
        return sum;
    }

    private static Task CallAsync(ScaleRun run, int calls, Func<int, Task> call) => Parallel.ForAsync(
        0, calls, new ParallelOptions { MaxDegreeOfParallelism = CallersPerSilo * run.Silos, CancellationToken = run.Token },
        (number, _) => new ValueTask(call(number)));
}
