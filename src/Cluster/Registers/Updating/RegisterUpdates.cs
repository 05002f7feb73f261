using Cluster.Registers.Protocol;
using Cluster.Transactions.Registers;

namespace Cluster.Registers.Updating;

/// <summary>
/// Runs a client's updates. It remembers their last results, so that the next update needs no read. Updates that arrive while one of the
/// same register is under way share the next write. Thread-safe.
/// </summary>
internal sealed class RegisterUpdates(ClusterRegisters registers)
{
    private const int RememberedRegisters = 4096, RememberedBytes = 1024;

    private readonly Remembered?[] _remembered = new Remembered?[RememberedRegisters];

    /// <summary>Has an entry for each register whose updates are running.</summary>
    private readonly Dictionary<Key, List<QueuedUpdate>> _waiting = [];

    /// <summary>Whether the caller's functions must run on its own scheduler, as those of a grain must.</summary>
    private static bool HasScheduler => SynchronizationContext.Current is not null || TaskScheduler.Current != TaskScheduler.Default;

    public Task<RegisterReply> RunAsync(string name, RegisterDurability durability, QueuedUpdate update)
    {
        var key = new Key(name, durability);
        if (JoinedRegisters.MayJoin || HasScheduler)
        {
            // A transaction must read the register itself, and its result may never be committed.
            _ = RunBatchAsync(key, [update], remembers: !JoinedRegisters.MayJoin);
            return update.Task;
        }

        lock (_waiting)
        {
            if (_waiting.TryGetValue(key, out var others))
            {
                others.Add(update);
                return update.Task.WaitAsync(update.Token);
            }

            _waiting.Add(key, []);
        }

        _ = RunAllAsync(key, [update]);
        return update.Task;
    }

    private async Task RunAllAsync(Key key, List<QueuedUpdate> updates)
    {
        while (updates.Count > 0)
        {
            await RunBatchAsync(key, updates, remembers: true).ConfigureAwait(false);
            lock (_waiting)
            {
                _waiting.Remove(key, out updates!);
                if (updates.Count > 0)
                    _waiting.Add(key, []);
            }
        }
    }

    /// <summary>Never fails: the updates get each failure.</summary>
    private async Task RunBatchAsync(Key key, List<QueuedUpdate> updates, bool remembers)
    {
        var slot = (uint)key.GetHashCode() % RememberedRegisters;
        var last = remembers ? Volatile.Read(ref _remembered[slot]) : null;
        var batch = new UpdateBatch(updates, last?.Key == key ? last.Content : null);
        var token = updates is [var only] ? only.Token : CancellationToken.None;
        try
        {
            for (var write = batch.Plan(); !batch.IsOver; write = batch.Plan())
            {
                var reply = await registers.SendAsync(OpOf(key, write), null, token).ConfigureAwait(true);

                // Before the callers continue, so that their next updates find it.
                if (remembers)
                    Remember(slot, key, reply.Kind == RegisterReplyKind.Done ? reply with { Value = write?.Value ?? reply.Value } : reply);

                batch.Receive(reply);
            }
        }
        catch (Exception e)
        {
            batch.Fail(e);
        }
    }

    private void Remember(uint slot, Key key, RegisterReply content) =>
        Volatile.Write(ref _remembered[slot], content.Value?.Length <= RememberedBytes ? new(key, content) : null);

    private RegisterOp OpOf(Key key, CombinedWrite? write) => write is null
        ? registers.ReadOp(key.Name, key.Durability, null)
        : registers.CompareOp(key.Name, key.Durability, write.Expected, write.Value, null) with
        {
            ExpectedValue = write.ExpectedValue,
            SkippedVersions = write.SkippedVersions,
        };

    private readonly record struct Key(string Name, RegisterDurability Durability);

    private sealed record Remembered(Key Key, RegisterReply Content);
}
