using Cluster.Bank;
using Cluster.Benchmarks.Registers;
using Cluster.Sagas;

namespace Cluster.Benchmarks.Distance;

/// <summary>An operation on Cluster, and the same on etcd if that has one. Each call gets a number that no other call has.</summary>
internal sealed record DistanceWork(string Name, Func<int, Task> Own, Func<int, Task>? Etcd = null)
{
    private const int Callers = 32;

    /// <summary>How many operations a call makes.</summary>
    public int Operations { get; init; } = 1;

    public static DistanceWork[] All(ClusterClient cluster, EtcdKeys? etcd)
    {
        var value = new byte[100];
        return
        [
            new("lock and release", async _ => await (await cluster.Locks.AcquireAsync("known")).DisposeAsync()),
            new("strong write of a known key", _ => WriteAsync("known"), OnEtcd(_ => etcd!.PutAsync(0, "known", value))),
            new("strong write of a new key", call => WriteAsync($"new/{call}"), OnEtcd(call => etcd!.PutAsync(0, $"new/{call}", value))),
            new("strong read", _ => ReadAsync("known"), OnEtcd(_ => etcd!.GetAsync(0, "known", isSerializable: false))),
            new("update of a known key", _ => AddAsync("counter", 1), OnEtcd(_ => etcd!.IncrementAsync("counter"))),
            new("transfer between two active grains", _ => TransferAsync("a", "b")),
            new("transfer between two new grains", call => TransferAsync($"a/{call}", $"b/{call}")),
            new("transfer between two registers", _ => cluster.Transactions.RunAsync(async _ =>
            {
                await AddAsync("from", -1);
                await AddAsync("to", 1);
            })),
            new("start of a saga", call => StartSagaAsync($"started-{call}")),
            new("saga of three empty steps", async call => await (await StartSagaAsync($"run-{call}")).WaitAsync()),
            new($"{Callers} callers update a key", AtOnce(() => AddAsync("hot", 1)), OnEtcd(AtOnce(() => etcd!.IncrementAsync("hot"))))
            {
                Operations = Callers,
            },
        ];

        Func<int, Task>? OnEtcd(Func<int, Task> call) => etcd is null ? null : call;

        static Func<int, Task> AtOnce(Func<Task> call) => _ => Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => call()));

        async Task WriteAsync(string key) => await cluster.Registers.Get<byte[]>(key).WriteAsync(value);

        async Task ReadAsync(string key) => await cluster.Registers.Get<byte[]>(key).ReadAsync();

        async Task AddAsync(string key, long amount) => await cluster.Registers.Get<long>(key).UpdateAsync(now => now.Value + amount);

        Task<SagaHandle> StartSagaAsync(string id) => cluster.Sagas.StartAsync("EmptySaga", id, "");

        // Both accounts gain, because a new one has nothing to give.
        Task TransferAsync(string one, string other) => cluster.Transactions.RunAsync(async _ =>
        {
            await cluster.Grains.GetGrain<IBankAccount>(one).AddAsync(1);
            await cluster.Grains.GetGrain<IBankAccount>(other).AddAsync(1);
        });
    }
}
