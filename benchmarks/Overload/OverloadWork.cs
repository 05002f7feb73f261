using System.Collections.Concurrent;
using Cluster.Benchmarks.Registers;
using Cluster.Registers;
using Trips;

namespace Cluster.Benchmarks.Overload;

/// <summary>One kind of call.</summary>
/// <param name="Name">The name in the report.</param>
/// <param name="Call">Makes a call, given a number that no other call has.</param>
internal sealed record OverloadWork(string Name, Func<int, Task> Call)
{
    public const int Keys = 10_000;

    /// <summary>A destination's register of tickets holds about a thousand.</summary>
    private const int SagasPerDestination = 50;

    private static readonly byte[] Value = new byte[100];

    public static OverloadWork Writes(ClusterClient cluster) =>
        new("strong writes", async number => await cluster.Registers.Get<byte[]>($"overload/{number % Keys}").WriteAsync(Value));

    public static OverloadWork Writes(EtcdKeys etcd) =>
        new("etcd puts", number => etcd.PutAsync(number, $"overload/{number % Keys}", Value, TimeSpan.FromSeconds(5)));

    public static OverloadWork Locks(ClusterClient cluster) =>
        new("locks", async number => await (await cluster.Locks.AcquireAsync($"overload/{number % (10 * Keys)}")).DisposeAsync());

    public static OverloadWork Transfers(ClusterClient cluster) => new("transfers", _ =>
    {
        var first = Random.Shared.Next(Keys);
        var (from, to) = (Account(cluster, first), Account(cluster, first + 1 + Random.Shared.Next(Keys - 1)));
        return cluster.Transactions.RunAsync(async transaction =>
        {
            transaction.Write(from, (await transaction.ReadAsync(from)).Value - 1);
            transaction.Write(to, (await transaction.ReadAsync(to)).Value + 1);
        });
    });

    /// <summary>Starts the sample's saga and waits for its end.</summary>
    public static OverloadWork Sagas(ClusterClient cluster)
    {
        var opened = new ConcurrentDictionary<string, Task>();
        return new("sagas", async number =>
        {
            var destination = $"place-{number / SagasPerDestination}";
            const int All = SagasPerDestination;
            await opened.GetOrAdd(destination, _ => Stock.OpenAsync(cluster, destination, All, All, All));
            var trip = new Trip { Traveller = "traveller", Destination = destination };
            await (await cluster.Sagas.StartAsync(nameof(TripSaga), $"trip-{number}", trip)).WaitAsync();
        });
    }

    /// <summary>The sum of all accounts, which no transfer changes.</summary>
    public static async Task<long> SumAccountsAsync(ClusterClient cluster) =>
        (await cluster.Registers.ReadManyAsync<long>(Enumerable.Range(0, Keys).Select(key => Account(cluster, key).Name)))
        .Values.Sum(account => account.Value);

    private static Register<long> Account(ClusterClient cluster, int key) => cluster.Registers.Get<long>($"account/{key % Keys}");
}
