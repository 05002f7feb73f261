using Cluster.Registers;

namespace Cluster.Sagas;

/// <summary>
/// Writes the changes that a silo's steps make to one guarded register. Changes that wait together share a compare-and-set, so a popular
/// register has one competing writer for each silo, not one for each saga.
/// </summary>
internal static class GuardedWriter<T>
{
    private const int MaxBatchSize = 64;

    /// <summary>The waiting changes of each register that is being written.</summary>
    private static readonly Dictionary<(ClusterRegisters, string, RegisterDurability), Queue<GuardedChange<T>>> Queues = [];

    public static void Enqueue(Register<Guarded<T>> register, ISagaProgress sagas, GuardedChange<T> change)
    {
        lock (Queues)
        {
            if (Queues.TryGetValue(KeyOf(register), out var queue))
            {
                queue.Enqueue(change);
                return;
            }

            Queues.Add(KeyOf(register), new([change]));
        }

        // The writer serves many steps, so it must not run in the context of the first.
        ThreadPool.UnsafeQueueUserWorkItem(first => _ = WriteAllAsync(first.register, first.sagas), (register, sagas), preferLocal: true);
    }

    private static (ClusterRegisters, string, RegisterDurability) KeyOf(Register<Guarded<T>> register) =>
        (register.Registers, register.Name, register.Durability);

    private static async Task WriteAllAsync(Register<Guarded<T>> register, ISagaProgress sagas)
    {
        while (TakeBatch(register) is { Count: > 0 } batch)
        {
            var writing = WriteAsync(register, sagas, batch);
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var change in batch)
                change.Complete(writing);
        }
    }

    private static List<GuardedChange<T>> TakeBatch(Register<Guarded<T>> register)
    {
        List<GuardedChange<T>> batch = [];
        lock (Queues)
        {
            var queue = Queues[KeyOf(register)];
            while (batch.Count < MaxBatchSize && queue.TryDequeue(out var change))
                batch.Add(change);
            if (batch.Count == 0)
                Queues.Remove(KeyOf(register));
        }

        return batch;
    }

    private static async Task WriteAsync(Register<Guarded<T>> register, ISagaProgress sagas, List<GuardedChange<T>> batch)
    {
        var found = await register.ReadAsync().ConfigureAwait(false);
        while (true)
        {
            var draft = new GuardedDraft<T>(register, found.Value ?? new Guarded<T>(), sagas);
            await draft.ApplyAsync([.. batch.Where(change => !change.IsCanceled)]).ConfigureAwait(false);
            if (!draft.HasChanged)
                return;

            var expected = found.Exists ? found.Version : RegisterVersion.None;
            var written = await register.CompareAndSetAsync(expected, draft.Guarded).ConfigureAwait(false);
            if (written.Succeeded)
                return;

            found = written.Current;
        }
    }
}
