using Cluster.Messaging;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Scale;

/// <summary>
/// Counts what strong operations cost between silos, without faults. The planner, proposers, replicas, batchers and message encoding are
/// the real ones. The network and the disks only take time. Each caller sends its next operation to the key's home when the last has ended.
/// </summary>
internal sealed class ScaleWorld
{
    private const int CallersPerSilo = 100;
    private const int OperationsPerCaller = 12;
    private const int Keys = 10_000;

    private readonly World _world = new(seed: 1);
    private readonly Dictionary<string, Host> _hosts;
    private readonly Key[] _keys;

    /// <param name="silos">The size of the cluster.</param>
    /// <param name="byRank">A planted fault: each shard ranks the silos by a hash, and has no copyset.</param>
    public ScaleWorld(int silos, bool byRank)
    {
        var present = Enumerable.Range(1, silos)
            .Select(number => new ReplicaHostStatus($"silo-{number}", 1, 1, null, false, [], [], [], [])).ToList();
        var planner = new RegisterPlanner(3, present, new HashSet<string>(), new Dictionary<string, string>());
        var shards = Enumerable.Range(0, RegisterShards.Durable).ToList();
        var map = new RegisterMap(1, shards.ConvertAll(shard => ReplicaConfiguration.First(Place(shard)).Activate()))
        {
            Ring = byRank ? null : planner.Ring,
        };
        _hosts = present.ToDictionary(silo => silo.Name, silo => new Host(this, silo.Name, map));
        var homes = shards.ConvertAll(shard => _hosts[map.HomeOf(shard, _hosts.Keys.ToHashSet())!]);
        _keys = [.. Enumerable.Range(1, Keys).Select(number =>
        {
            var name = $"key/{number}";
            var shard = RegisterShards.Of(name);
            return new Key(shard, homes[shard], new RegisterProposer(name, number, map.Shards[shard]) { Rank = homes[shard].Rank });
        })];

        // A register's first write takes a second round trip.
        Run(_keys.Select(key => key.Home.ExecuteAsync(key, isWrite: true)));

        IReadOnlyList<ReplicaMember> Place(int shard) => byRank
            ? [.. present.OrderBy(silo => Fingerprint.Of($"{shard} {silo.Name}")).Take(3).Select(silo => silo.Member(shard))]
            : planner.Plan(shard, [])!;
    }

    public Costs Measure(bool isWrite)
    {
        var hosts = _hosts.Values;
        foreach (var host in hosts)
            (host.Messages, host.Bytes, host.Syncs) = (0, 0, 0);

        Run(Enumerable.Range(0, hosts.Count * CallersPerSilo).Select(async _ =>
        {
            for (var count = 0; count < OperationsPerCaller; count++)
            {
                var key = _world.Random.Pick(_keys);
                await key.Home.ExecuteAsync(key, isWrite);
            }
        }));

        // Both ends count each message.
        double operations = hosts.Count * CallersPerSilo * OperationsPerCaller;
        return new Costs(
            hosts.Sum(host => host.Messages) / operations / 2,
            hosts.Sum(host => host.Bytes) / operations / 2,
            hosts.Sum(host => host.Syncs) / operations,
            hosts.Max(host => host.Bytes) / operations);
    }

    private static Outbox<T> NewOutbox<T>(Func<T[], Task> carry, Predicate<T>? canWait = null) =>
        new(ReplicaRouter.Limits, Departure.AtOnce, carry, (_, failure) => Assert.Fail($"{failure}")) { CanWait = canWait };

    /// <summary>On a plain thread, all continuations run inline, so the simulation stays single-threaded.</summary>
    private void Run(IEnumerable<Task> callers)
    {
        Assert.True(Pass.IsThreadPlain);
        var all = Task.WhenAll(callers);
        _world.RunUntil(_world.Now + TimeSpan.FromMinutes(1));
        foreach (var host in _hosts.Values)
            host.Flush();

        _world.RunUntil(_world.Now + TimeSpan.FromMinutes(1));
        Assert.True(all.IsCompletedSuccessfully, $"Not all operations ended. {all.Exception}");
    }

    private void After(int microseconds, Action action) => _world.Schedule(
        _world.Random.Between(TimeSpan.FromMicroseconds(microseconds), TimeSpan.FromMicroseconds(2 * microseconds)), action);

    private Task TravelAsync()
    {
        var arrived = new TaskCompletionSource();
        After(100, arrived.SetResult);
        return arrived.Task;
    }

    /// <summary>Costs per operation. The busiest silo's bytes include both sent and received bytes.</summary>
    public sealed record Costs(double Messages, double Bytes, double Syncs, double BusiestBytes);

    private sealed record Key(int Shard, Host Home, RegisterProposer Proposer);

    private sealed record Operation(Key Key, bool IsWrite, TaskCompletionSource Done);

    private sealed record Request(Key Key, ReplicaCall Call);

    private sealed class Host
    {
        private readonly ScaleWorld _owner;
        private readonly Dictionary<string, int> _distances;
        private readonly Dictionary<int, RegisterReplica> _replicas = [];
        private readonly Dictionary<Host, Outbox<Request>> _outboxes = [];
        private readonly Outbox<Operation> _client;
        private readonly List<TaskCompletionSource> _unsynced = [];

        public Host(ScaleWorld owner, string name, RegisterMap map)
        {
            (_owner, _distances, _client) = (owner, map.DistancesFrom(name), NewOutbox<Operation>(ServeAsync));
            foreach (var (shard, configuration) in map.Shards.Index().Where(shard => shard.Item.Members.Any(member => member.Name == name)))
            {
                var replica = _replicas[shard] = new RegisterReplica(1, []);
                replica.Install(replica.Join(name, configuration).Response!);
            }
        }

        public long Messages { get; set; }

        public long Bytes { get; set; }

        public long Syncs { get; set; }

        public int Rank(string silo) => _distances[silo];

        public void Flush() => _outboxes.Values.ToList().ForEach(outbox => outbox.Flush());

        public Task ExecuteAsync(Key key, bool isWrite)
        {
            var operation = new Operation(key, isWrite, new TaskCompletionSource());
            _client.Add(operation);
            return operation.Done.Task;
        }

        private async Task ServeAsync(Operation[] operations)
        {
            await _owner.TravelAsync();
            var (left, answered) = (operations.Length, new TaskCompletionSource());
            foreach (var (key, isWrite, _) in operations)
                _ = isWrite ? key.Proposer.Write(new byte[16], End) : key.Proposer.Read(End);

            Send(operations.Select(operation => operation.Key));
            await answered.Task;
            Array.ForEach(operations, operation => operation.Done.SetResult());

            void End(RegisterOperation ended)
            {
                if (--left == 0)
                    _owner.After(100, answered.SetResult);
            }
        }

        private void Send(IEnumerable<Key> keys)
        {
            var requests = keys.SelectMany(key => key.Proposer.TakeCalls().Select(call => new Request(key, call)));
            foreach (var group in requests.ToLookup(request => _owner._hosts[request.Call.Replica]))
            {
                if (group.Key == this)
                {
                    _ = CarryAsync(this, [.. group]);
                    continue;
                }

                if (!_outboxes.TryGetValue(group.Key, out var outbox))
                {
                    outbox = NewOutbox<Request>(batch => CarryAsync(group.Key, batch), request => request.Call.Request is CommitRequest);
                    _outboxes.Add(group.Key, outbox);
                }

                outbox.Add([.. group]);
            }
        }

        private async Task CarryAsync(Host to, Request[] batch)
        {
            var requests = Array.ConvertAll(batch, request => new ReplicaShardRequest(request.Key.Shard, request.Call.Request));
            await TransmitAsync(to, ReplicaMessages.Encode(requests));
            var results = Array.ConvertAll(requests, request => to._replicas[request.Shard].Handle(request.Request));
            ReplicaResponse?[] responses = [.. requests.Zip(results, (sent, got) => sent.Request is CommitRequest ? null : got.Response)];
            if (results.Where((result, index) => responses[index] is not null && result.Entries.Length > 0).Any())
                await to.SyncAsync();

            await TransmitAsync(to, ReplicaMessages.Encode(requests, responses));
            foreach (var ((key, call), response) in batch.Zip(responses).Where(pair => pair.Second is not null))
                key.Proposer.Receive(call.Replica, call.Attempt, response!);

            Send(batch.Select(request => request.Key));
        }

        private Task TransmitAsync(Host other, byte[] message)
        {
            if (other == this)
                return Task.CompletedTask;

            (Messages, other.Messages) = (Messages + 1, other.Messages + 1);
            (Bytes, other.Bytes) = (Bytes + message.Length, other.Bytes + message.Length);
            return _owner.TravelAsync();
        }

        /// <summary>Group commit: records that arrive during a sync share the next one.</summary>
        private Task SyncAsync()
        {
            _unsynced.Add(new TaskCompletionSource());
            if (_unsynced.Count == 1)
                BeginSync();

            return _unsynced[^1].Task;
        }

        private void BeginSync()
        {
            Syncs++;
            var batch = _unsynced.ToList();
            _owner.After(200, () =>
            {
                _unsynced.RemoveRange(0, batch.Count);
                if (_unsynced.Count > 0)
                    BeginSync();

                batch.ForEach(waiter => waiter.SetResult());
            });
        }
    }
}
