using Cluster.Silo.Locks.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>
/// One silo's access to the shard record. If no silo has registers, it uses the row directly. Otherwise it uses <see cref="RecordStores"/>,
/// and a silo with registers periodically reconciles the two stores.
/// </summary>
internal sealed class SiloRecords
{
    private readonly SimulatedNode _node;
    private readonly LockWorld _world;
    private readonly RecordStores? _stores;

    public SiloRecords(SimulatedNode node, LockWorld world, bool hasRegisters)
    {
        (_node, _world) = (node, world);
        if (world.Scenario.SilosWithRegisters == 0)
            return;
        _stores = new RecordStores(Open(RecordHome.Row), hasRegisters ? Open(RecordHome.Register) : null, trustsRow: !hasRegisters);
        if (hasRegisters)
            ReconcileLater();

        IRecordStore Open(RecordHome home) => world.Scenario.Storing(new Store(node, world.Records, home));
    }

    public void Read(Action<LockShardRecord?, object> found, Action failed)
    {
        if (_stores is null)
            _world.Store.Read(_node, RecordWorld.Key, (record, eTag) => found((LockShardRecord?)record, eTag), failed);
        else
            Run(_stores.FindAsync, stored => found(stored.Record, stored), failed);
    }

    public void Write(LockShardRecord record, object over, Action<object> written, Action conflict, Action failed)
    {
        if (_stores is null)
        {
            _world.Store.Write(_node, RecordWorld.Key, record, (long)over, eTag => written(eTag), conflict, failed);
            return;
        }

        Run(
            () => _stores.TryReplaceAsync((StoredRecord)over, record),
            stored =>
            {
                if (stored is null)
                    conflict();
                else
                    written(stored);
            },
            failed);
    }

    /// <summary>Suspends the test runner's synchronization context, so that continuations run inline in the current event.</summary>
    private static void Inline(Action action)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private void ReconcileLater() => _node.After(
        _world.World.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)),
        () => Run(() => _stores!.ReconcileAsync(_world.Records.Wanted()), _ => ReconcileLater(), ReconcileLater));

    private void Run<T>(Func<Task<T>> begin, Action<T> done, Action failed) => Inline(() =>
    {
        var task = begin();
        task.GetAwaiter().OnCompleted(() => _node.After(TimeSpan.Zero, () =>
        {
            if (task.Exception?.InnerException is IOException or ClusterException)
                failed();
            else
                done(task.GetAwaiter().GetResult());
        }));
    });

    private sealed class Store(SimulatedNode node, RecordWorld records, RecordHome home) : IRecordStore
    {
        public Task<StoredRecord> ReadAsync()
        {
            var answer = new TaskCompletionSource<StoredRecord>();
            records.StoreOf(home).Read(
                node,
                RecordWorld.Key,
                (document, eTag) => Inline(() => answer.SetResult(new StoredRecord(home, (LockShardRecord?)document, eTag))),
                () => Fail(answer));
            return answer.Task;
        }

        public Task<StoredRecord?> TryWriteAsync(StoredRecord over, LockShardRecord document)
        {
            var answer = new TaskCompletionSource<StoredRecord?>();
            records.StoreOf(home).Write(
                node,
                RecordWorld.Key,
                document,
                (long)over.Version!,
                eTag =>
                {
                    if (document.Role == RecordRole.Leaving)
                        records.Count("moves");
                    Inline(() => answer.SetResult(new StoredRecord(home, document, eTag)));
                },
                () => Inline(() => answer.SetResult(null)),
                () => Fail(answer));
            return answer.Task;
        }

        private static void Fail<T>(TaskCompletionSource<T> answer) => Inline(() => answer.SetException(new IOException("No answer.")));
    }
}
