using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;

namespace Cluster.Silo.Registers.Durability;

/// <summary>Wraps one shard's replica and tracks which changes are durable. Without a log, all changes count as durable.</summary>
internal sealed class DurableShard(int shard, RegisterReplica replica, WriteAheadLog? log, Action<int, string, ValueView> decided)
{
    [ThreadStatic]
    private static ByteWriter? _bytes;

    private readonly Lock _gate = new();
    private readonly Queue<(long Through, Task Durable)> _appends = new();
    private long _appended = replica.EntryCount;
    private long _durable = replica.EntryCount;
    private Exception? _failure;

    public int Shard => shard;

    /// <summary>Guards <see cref="Replica"/>, also for the convergent replica that shares its registers.</summary>
    public Lock Gate => _gate;

    /// <summary>Use only under <see cref="Gate"/>. Calls that create journal entries must go through <see cref="Run"/>.</summary>
    public RegisterReplica Replica => replica;

    public long Epoch
    {
        get
        {
            lock (_gate)
                return replica.Epoch;
        }
    }

    public async Task<TResponse> RunAsync<TResponse>(Func<RegisterReplica, ReplicaResult<TResponse>> step)
    {
        var (response, durable) = Run(step);
        if (durable is not null)
        {
            log!.RequestFlush(durable);
            await durable;
            Verify();
        }

        return response;
    }

    /// <summary>
    /// Passes a message to the replica and appends the resulting entries. The response may be sent once the task, if any, completes and
    /// <see cref="Verify"/> succeeds. Does not request a sync, so that more entries can join the batch.
    /// </summary>
    /// <exception cref="IOException">A change could not be appended, now or before.</exception>
    public (TResponse Response, Task? Durable) Run<TResponse>(Func<RegisterReplica, ReplicaResult<TResponse>> step)
    {
        lock (_gate)
            return Respond(step(Usable()));
    }

    /// <inheritdoc cref="Run"/>
    public (ReplicaResponse Response, Task? Durable) Handle(ReplicaRequest request)
    {
        lock (_gate)
            return Respond(Usable().Handle(request));
    }

    /// <summary>
    /// Checks that no change has been lost. The log may have rejected an earlier append and accepted a later one.
    /// </summary>
    /// <exception cref="IOException">A change could not be written.</exception>
    public void Verify()
    {
        lock (_gate)
            Usable();
    }

    /// <summary>Returns a snapshot as lazily encoded log records. See <see cref="RegisterReplica.Capture"/>.</summary>
    public IEnumerable<LogRecord> Capture()
    {
        var bytes = new ByteWriter();
        lock (_gate)
            return replica.Capture().Select(Record);

        LogRecord Record(JournalEntry entry)
        {
            bytes.Clear();
            var stream = JournalCodec.EncodeRecord(bytes, shard, entry);
            return new LogRecord(stream, bytes.Written.ToArray());
        }
    }

    /// <summary>Called under the lock when the replica accepts a value, which may never be decided.</summary>
    public Action<string, ValueView>? Accepted { get; set; }

    /// <summary>Whether a value is accepted and not known to be decided.</summary>
    public bool HasUndecided()
    {
        lock (_gate)
            return replica.All.Any(held => held.State.Open is not null);
    }

    /// <summary>Called under the lock with the shard and name of each register that accepts a proposal or a decided value.</summary>
    public Action<int, string>? Touched { get; init; }

    public string[] Names(string prefix)
    {
        lock (_gate)
            return replica.Names(prefix);
    }

    /// <inheritdoc cref="DurableReplicas.Freeze"/>
    public IEnumerable<KeyValuePair<string, RegisterState>> Freeze()
    {
        lock (_gate)
            return replica.Freeze();
    }

    public RegisterState Peek(string register)
    {
        lock (_gate)
            return replica.Peek(register);
    }

    public bool? Trace(string register, ProposedChange change)
    {
        lock (_gate)
            return replica.Trace(register, change);
    }

    /// <inheritdoc cref="DurableReplicas.NotifyAll"/>
    public void NotifyAll()
    {
        lock (_gate)
        {
            foreach (var (register, state) in replica.All)
            {
                decided(shard, register, state.Current);
                if (state.Open is { } open)
                    Accepted?.Invoke(register, new ValueView(open.Result));
            }
        }
    }

    private (TResponse Response, Task? Durable) Respond<TResponse>(ReplicaResult<TResponse> result)
    {
        if (result.Entries.Length > 0)
        {
            Append(result.Entries);
            Notify(result.Entries);
        }

        return (result.Response, WhenDurable(result.DurableThrough));
    }

    /// <summary>Returns the replica, or throws if an append has failed, since a restart could then undo any response.</summary>
    private RegisterReplica Usable()
    {
        while (_failure is null && _appends.TryPeek(out var first) && first.Durable.IsCompleted)
        {
            if (first.Durable.IsCompletedSuccessfully)
                _durable = _appends.Dequeue().Through;
            else
                _failure = first.Durable.Exception?.InnerException ?? new OperationCanceledException("An append was canceled.");
        }

        return _failure is null
            ? replica
            : throw new IOException(
                $"The replica of shard {shard} has stopped, because a change could not be written: {_failure.Message}", _failure);
    }

    private void Notify(JournalEntry[] entries)
    {
        foreach (var entry in entries)
        {
            var register = entry switch
            {
                StoredEntry stored => stored.Register,
                ChosenEntry chosen => chosen.Register,
                InstalledEntry installed => installed.Register,
                _ => null,
            };
            if (register is not null)
                decided(shard, register, replica.Current(register));
            else if (entry is AcceptedEntry accepted)
                Accepted?.Invoke(accepted.Register, new ValueView(accepted.Proposal.Result));
            if ((register ?? (entry as AcceptedEntry)?.Register) is { } touched)
                Touched?.Invoke(shard, touched);
        }
    }

    private void Append(JournalEntry[] entries)
    {
        if (log is null)
        {
            _durable = _appended += entries.Length;
            return;
        }

        try
        {
            var bytes = _bytes ??= new ByteWriter();
            Task? last = null;
            foreach (var entry in entries)
            {
                bytes.Clear();
                var stream = JournalCodec.EncodeRecord(bytes, shard, entry);
                var append = log.AppendLaterAsync(stream, bytes.Written);

                // Records in the same log batch share a task.
                if (last is not null && last != append)
                    _appends.Enqueue((_appended, last));
                last = append;
                _appended++;
            }

            _appends.Enqueue((_appended, last!));
        }
        catch (Exception exception)
        {
            _failure = exception;
            throw;
        }
    }

    /// <summary>Returns a task that completes when this many entries are durable, or null if they already are.</summary>
    private Task? WhenDurable(long through)
    {
        if (through <= _durable)
            return null;

        // Records become durable in order, so waiting for one also waits for all earlier ones.
        foreach (var append in _appends)
        {
            if (append.Through >= through)
                return append.Durable.IsCompletedSuccessfully ? null : append.Durable;
        }

        throw new InvalidOperationException(
            $"The replica of shard {shard} refers to change {through}, but only {_appended} were appended.");
    }
}
