using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;

namespace Cluster.Silo.Registers.Durability;

/// <summary>One shard's replica, and which of its changes are on the disk; without a log they need not be.</summary>
internal sealed class DurableShard(int shard, RegisterReplica replica, WriteAheadLog? log, Action<int, string, Versioned> decided)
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

    /// <summary>To be used under <see cref="Gate"/>; what makes journal entries goes through <see cref="Run"/>.</summary>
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
            log!.Hurry(durable);
            await durable;
            Verify();
        }

        return response;
    }

    /// <summary>
    /// Has the replica handle a message and appends what that leads to. The response may leave when the task, if there is one, has
    /// completed and <see cref="Verify"/> finds nothing wrong; the log is not hurried, so that more may be appended first.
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
    /// Makes sure that no change was lost so far: one that was appended before another may have been refused by the log, and the other one
    /// taken.
    /// </summary>
    /// <exception cref="IOException">A change could not be written.</exception>
    public void Verify()
    {
        lock (_gate)
            Usable();
    }

    /// <summary>Records that stand for the state as it is now, see <see cref="RegisterReplica.Capture"/>. They are encoded later.</summary>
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

    /// <summary>Told of each value that this replica has accepted, which may be decided or never will be; under the gate.</summary>
    public Action<string, Versioned>? Accepted { get; set; }

    public IReadOnlyList<(string Register, Versioned Value)> AllAccepted()
    {
        lock (_gate)
            return [.. replica.Undecided];
    }

    /// <summary>Told the shard and name of each register that accepts a proposal or gets a decided value; under the gate.</summary>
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

    public IEnumerable<(int Shard, string Register, Versioned Value)> AllDecided() =>
        Freeze().Select(register => (shard, register.Key, register.Value.Current));

    private (TResponse Response, Task? Durable) Respond<TResponse>(ReplicaResult<TResponse> result)
    {
        if (result.Entries.Length > 0)
        {
            Append(result.Entries);
            Tell(result.Entries);
        }

        return (result.Response, WhenDurable(result.DurableThrough));
    }

    /// <summary>The replica, unless memory is ahead of the disk: whatever it said from now on might be undone.</summary>
    private RegisterReplica Usable()
    {
        while (_failure is null && _appends.TryPeek(out var first) && first.Durable.IsCompleted)
        {
            if (first.Durable.IsCompletedSuccessfully)
                _durable = _appends.Dequeue().Through;
            else
                _failure = first.Durable.Exception?.InnerException ?? new OperationCanceledException("An append was cancelled.");
        }

        return _failure is null
            ? replica
            : throw new IOException(
                $"The replica of shard {shard} has stopped, because a change could not be written: {_failure.Message}", _failure);
    }

    private void Tell(JournalEntry[] entries)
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
                decided(shard, register, replica.Peek(register).Current);
            else if (entry is AcceptedEntry accepted)
                Accepted?.Invoke(accepted.Register, accepted.Proposal.Result);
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

                // Records of one batch of the log have one task.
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

    /// <summary>Null when so much is durable already.</summary>
    private Task? WhenDurable(long through)
    {
        if (through <= _durable)
            return null;

        // The log makes records durable in their order: who waits for one waits for all before it.
        foreach (var append in _appends)
        {
            if (append.Through >= through)
                return append.Durable.IsCompletedSuccessfully ? null : append.Durable;
        }

        throw new InvalidOperationException(
            $"The replica of shard {shard} speaks of change {through}, and only {_appended} were appended.");
    }
}
