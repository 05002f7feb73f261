using System.Buffers.Binary;
using System.Security.Cryptography;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;
using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Durability;

/// <summary>
/// A silo's replicas of all shards, backed by its write-ahead log. Changes are appended in order, and a response is sent only after the
/// state that it reports is durable. All shards share the syncs.
/// </summary>
/// <remarks>
/// After a failed append, memory is ahead of the disk and responses cannot be trusted. Every call then fails until the log is reopened. A
/// full disk is not such a failure if the log waits for space. In-memory shards are not logged, and are lost with the process. Thread-safe;
/// each shard handles one message at a time.
/// </remarks>
internal sealed partial class DurableReplicas : IAsyncDisposable
{
    /// <summary>The records of register replicas in the silo's log.</summary>
    public const byte Stream = 1;

    /// <summary>The records of convergent states in the silo's log.</summary>
    public const byte ConvergentStream = 2;

    private readonly Lock _gate = new();
    private readonly DurableShard?[] _shards = new DurableShard?[RegisterShards.Count];
    private readonly WriteAheadLog _log;
    private readonly ulong _memory = BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    private DurableReplicas(WriteAheadLog log, RegisterReplica?[] replayed)
    {
        _log = log;
        for (var shard = 0; shard < replayed.Length; shard++)
        {
            if (replayed[shard] is not { } replica)
                continue;
            replica.Incarnation = log.Recovered.Identity;
            _shards[shard] = new DurableShard(shard, replica, log, OnDecided) { Accepted = OnAccepted, Touched = OnTouched };
        }
    }

    /// <summary>The identity of the disk. It changes when the disk is lost.</summary>
    public ulong Incarnation => _log.Recovered.Identity;

    /// <summary>The identity of a shard's storage: the disk, or this process's memory.</summary>
    public ulong IncarnationOf(int shard) => RegisterShards.IsInMemory(shard) ? _memory : Incarnation;

    /// <summary>Opens the log and rebuilds the replicas from it.</summary>
    /// <exception cref="LogCorruptException">Synced data is damaged or missing.</exception>
    /// <param name="directory">The log's folder.</param>
    /// <param name="options">The log's options.</param>
    /// <param name="logger">Logs truncated tails, failures and snapshots.</param>
    public static DurableReplicas Open(ILogDirectory directory, WriteAheadLogOptions options, ILogger logger) =>
        Open(directory, options, logger, flushes: true).Replicas;

    /// <summary>For tests, see <see cref="WriteAheadLog.FlushPending"/>.</summary>
    internal static (DurableReplicas Replicas, WriteAheadLog Log) Open(
        ILogDirectory directory, WriteAheadLogOptions options, ILogger logger, bool flushes)
    {
        var replay = new ShardReplay();
        var log = WriteAheadLog.Open(directory, options, replay.Add, logger, flushes, replay.Apply);
        return (new DurableReplicas(log, replay.Replicas), log);
    }

    /// <summary>Handles a proposer's request. The task completes when the response may be sent.</summary>
    /// <exception cref="LogFullException">The disk is full.</exception>
    /// <exception cref="LogFailedException">The log failed.</exception>
    public Task<ReplicaResponse> HandleAsync(int shard, ReplicaRequest request) =>
        Shard(shard).RunAsync(replica => replica.Handle(request));

    /// <summary>
    /// Handles requests in order, with one sync for all their changes. The task completes when all responses may be sent. The response is
    /// null for a commit or a failed request.
    /// </summary>
    /// <param name="calls">The requests and the shards that they are for.</param>
    /// <param name="failed">Called with the shard and the exception of each failure.</param>
    public async Task<ReplicaResponse?[]> HandleAsync(IReadOnlyList<ReplicaShardRequest> calls, Action<int, IOException> failed)
    {
        var responses = new ReplicaResponse?[calls.Count];
        List<(int Index, DurableShard Shard, Task Durable)>? unsynced = null;
        for (var index = 0; index < responses.Length; index++)
        {
            var (number, request) = calls[index];
            var hasRoom = HasRoom(number);
            if (!hasRoom && request is not ReadRequest)
                continue;
            try
            {
                var shard = Shard(number);
                (responses[index], var durable) = shard.Handle(request);
                if (request is CommitRequest || (!hasRoom && durable is not null))
                    responses[index] = null;
                else if (durable is not null)
                    (unsynced ??= new(responses.Length - index)).Add((index, shard, durable));
            }
            catch (IOException failure)
            {
                failed(number, failure);
            }
        }

        Task? hurried = null;
        var synced = Task.CompletedTask;
        foreach (var (_, _, durable) in unsynced ?? [])
        {
            if (durable != hurried && _log.RequestFlushAsync(hurried = durable) is { IsCompleted: false } later)
                synced = later;
        }

        await synced;
        foreach (var (index, shard, durable) in unsynced ?? [])
        {
            try
            {
                await durable;
                shard.Verify();
            }
            catch (IOException failure)
            {
                responses[index] = null;
                failed(shard.Shard, failure);
            }
        }

        await Held;
        return responses;
    }

    /// <summary>
    /// Responses to proposers and acknowledgments of convergent states wait for this task. A backup sets it before it calls
    /// <see cref="Freeze"/>, so that no later change is acknowledged until all silos have frozen their replicas.
    /// </summary>
    public Task Held { get; set; } = Task.CompletedTask;

    /// <summary>A shard's registers as they are now, in no order. Later changes do not show in the result.</summary>
    public IEnumerable<KeyValuePair<string, RegisterState>> Freeze(int shard) => Shard(shard).Freeze();

    /// <summary>Returns a page of a shard for a replica that joins a later configuration.</summary>
    /// <inheritdoc cref="HandleAsync(int, ReplicaRequest)" path="/exception"/>
    public Task<FetchResponse> FetchAsync(int shard, FetchRequest request) => Shard(shard).RunAsync(replica => replica.Fetch(request));

    /// <summary>Begins to join a configuration, see <see cref="RegisterReplica.Join"/>.</summary>
    /// <inheritdoc cref="HandleAsync(int, ReplicaRequest)" path="/exception"/>
    public Task<StateTransfer?> JoinAsync(int shard, string name, ReplicaConfiguration configuration) =>
        Shard(shard).RunAsync(replica => replica.Join(name, configuration));

    /// <summary>Installs a complete transfer; the task completes when the replica is durably a voter.</summary>
    /// <inheritdoc cref="HandleAsync(int, ReplicaRequest)" path="/exception"/>
    public Task<long> InstallAsync(int shard, StateTransfer transfer) => Shard(shard).RunAsync(replica => replica.Install(transfer));

    /// <summary>Returns the epochs of a shard's replica.</summary>
    /// <inheritdoc cref="HandleAsync(int, ReplicaRequest)" path="/exception"/>
    public Task<ReplicaEpochs> GetEpochsAsync(int shard) =>
        _log.Full is { } full ? GetEpochsWhileFullAsync(shard, full) : Shard(shard).RunAsync(replica => replica.GetEpochs());

    /// <summary>Called under the shard's lock when a replica learns a decided value, before that value is durable.</summary>
    public Action<int, string, ValueView>? Decided { get; set; }

    /// <summary>Called under the shard's lock when a replica accepts a value, which may never be decided.</summary>
    public Action<string, ValueView>? Accepted { get; set; }

    /// <inheritdoc cref="DurableShard.Touched"/>
    public Action<int, string>? Touched { get; set; }

    /// <inheritdoc cref="RegisterReplica.Names"/>
    public string[] Names(int shard, string prefix) => Shard(shard).Names(prefix);

    /// <summary>Appends a record of a convergent state; the task completes when it and all before it are durable.</summary>
    /// <inheritdoc cref="HandleAsync(int, ReplicaRequest)" path="/exception"/>
    public Task AppendConvergentAsync(int shard, byte[] record) =>
        RegisterShards.IsInMemory(shard) ? Task.CompletedTask : Task.WhenAll(_log.AppendAsync(ConvergentStream, record), Held);

    /// <summary>The epochs that the replicas on this silo's disk know.</summary>
    public IReadOnlyList<long> Epochs => [.. Existing.Where(shard => !RegisterShards.IsInMemory(shard.Shard)).Select(shard => shard.Epoch)];

    /// <summary>Reports each register's decided value, and then any accepted one, as if they had just arrived.</summary>
    public void NotifyAll() => Parallel.ForEach(Existing, shard => shard.NotifyAll());

    /// <inheritdoc cref="DurableShard.HasUndecided"/>
    public bool HasUndecided() => Existing.Any(shard => shard.HasUndecided());

    /// <summary>Returns the local state of a register, which may not be durable yet.</summary>
    public RegisterState Peek(int shard, string register) => Shard(shard).Peek(register);

    /// <summary>Whether a change was chosen, as far as this silo's replica remembers, see <see cref="RecentChanges.Find"/>.</summary>
    public bool? Trace(int shard, string register, ProposedChange change) => Shard(shard).Trace(register, change);

    /// <summary>About how much memory the registers of all shards take.</summary>
    public long Bytes => Existing.Sum(shard => shard.Replica.Bytes);

    /// <summary>The number of log segments after the newest snapshot, which a restart would have to read.</summary>
    public int SegmentCount => _log.SegmentCount;

    /// <summary>Replaces the log so far with a snapshot. The replicas keep serving meanwhile.</summary>
    public Task SaveSnapshotAsync(CancellationToken cancellationToken = default) => _log.SaveSnapshotAsync(Capture, cancellationToken);

    public ValueTask DisposeAsync() => _log.DisposeAsync();

    private IEnumerable<DurableShard> Existing => _shards.OfType<DurableShard>();

    public DurableShard Shard(int shard)
    {
        if (Volatile.Read(ref _shards[shard]) is { } known)
            return known;
        lock (_gate)
        {
            if (_shards[shard] is { } made)
                return made;
            var isInMemory = RegisterShards.IsInMemory(shard);
            var replica = new RegisterReplica(IncarnationOf(shard), [], isInMemory ? WeakStore.InMemoryPrefix : WeakStore.ValuePrefix);
            var durable = new DurableShard(shard, replica, isInMemory ? null : _log, OnDecided)
            {
                Accepted = isInMemory ? null : OnAccepted,
                Touched = OnTouched,
            };
            Volatile.Write(ref _shards[shard], durable);
            return durable;
        }
    }

    /// <summary>Captures shards lazily, so that only one at a time is in memory twice.</summary>
    private IEnumerable<LogRecord> Capture() =>
        Existing.Where(shard => !RegisterShards.IsInMemory(shard.Shard)).SelectMany(shard => shard.Capture());

    private void OnDecided(int shard, string register, ValueView value) => Decided?.Invoke(shard, register, value);

    private void OnTouched(int shard, string register) => Touched?.Invoke(shard, register);

    private void OnAccepted(string register, ValueView value) => Accepted?.Invoke(register, value);
}
