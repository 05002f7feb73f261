using System.Collections.Concurrent;
using Cluster.Client;
using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Declared;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.Logging;

namespace Cluster.Transactions.Running;

/// <summary>Manages a process's coordinators: starts attempts, and delivers responses and timer ticks to them. Thread-safe.</summary>
internal sealed class TransactionRunner : IDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<TransactionId, TransactionAttempt> _attempts = new();
    private readonly long _id = Random.Shared.NextInt64(1, long.MaxValue);
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly long _began;
    private readonly LostCalls? _lostCalls;
    private readonly Guid _lockSession;
    private long _numbers;
    private int _isTicking;

    public TransactionRunner(
        IGrainFactory grains, ClusterRegisters registers, ILocalParticipants? local, TimeProvider time, ILogger logger, Guid lockSession,
        TransactionJournal? journal = null, Links? links = null)
    {
        _lockSession = lockSession;
        (_time, _began, Logger) = (time, time.GetTimestamp(), logger);
        (Registers, Identity) = (registers, new ClusterIdentity(registers));
        Admission = registers.CreateAdmission(firstLimit: 256);
        Grace = new GracePolicy(time);
        Decisions = new TransactionDecisions(registers);
        Watch = new CoordinatorWatch(grains, journal, time, logger);
        Messenger = new ParticipantMessenger(grains, local, links, logger) { OnReply = Receive, IsRunning = IsRunning };
        _lostCalls = local is null ? new LostCalls(Messenger) : null;
        Declared = new DeclaredCaller(grains, Messenger.LazyRoute, time, logger);
        Messenger.OnDeclaredResults = Declared.Receive;
        _timer = time.CreateTimer(_ => HostWork.Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public ParticipantMessenger Messenger { get; }

    /// <summary>Queues new transactions. It times only their commits, because the rest is the user's code.</summary>
    public Admission Admission { get; }

    public GracePolicy Grace { get; }

    public DeclaredCaller Declared { get; }

    public TransactionDecisions Decisions { get; }

    public ClusterRegisters Registers { get; }

    public ClusterIdentity Identity { get; }

    /// <summary>Collects diagnostics from this process's coordinators.</summary>
    public CoordinatorWatch Watch { get; }

    public ILogger Logger { get; }

    /// <summary>Whether calls must be monitored for silo deaths. Orleans does this in a silo, but not in a client.</summary>
    public bool WatchesCalls => _lostCalls is not null;

    public TimeProvider Time => _time;

    /// <summary>The process's monotonic clock.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_began);

    /// <summary>Creates the ID of a new transaction's first attempt.</summary>
    public TransactionId NextId() => new(_time.GetUtcNow().UtcTicks, _id, Interlocked.Increment(ref _numbers), 1);

    /// <summary>Returns the lock owner that would wait for a transaction started here, or null.</summary>
    public OwnerId? CurrentOwner() => LockOwner.Current is { } owner && TransactionScope.Current?.IsOfCaller(owner) != true
        ? new OwnerId(_lockSession, owner.Number, owner.Name)
        : null;

    /// <summary>Creates the origin that is sent with all of an attempt's calls.</summary>
    public TransactionOrigin Origin(TransactionId id, OwnerId? owner) => new(id, Messenger.Route, LockSession.Label, owner);

    public TransactionAttempt Begin(TransactionContext context)
    {
        var attempt = new TransactionAttempt(this, context, Now, context.Left);
        Add(attempt);
        return attempt;
    }

    /// <summary>Starts delivering responses and ticks to an attempt.</summary>
    public void Add(TransactionAttempt attempt)
    {
        if (WatchesCalls)
            Messenger.ResolveGateways();
        _attempts[attempt.Id] = attempt;
        if (Interlocked.Exchange(ref _isTicking, 1) == 0)
            _timer.Change(TickInterval, TickInterval);
    }

    /// <summary>Removes a finished attempt.</summary>
    public void Remove(TransactionAttempt attempt) => _attempts.TryRemove(attempt.Id, out _);

    /// <summary>Abandons sessions that joined after their scope closed, so that they release their locks.</summary>
    public void Abandon(TransactionId id, Enlistments late)
    {
        foreach (var joined in late.Joined)
            Messenger.Send(joined.Participant, joined.Silo, new AbandonRequest(id, joined.Session));
    }

    public void Dispose()
    {
        _timer.Dispose();

        // Without ticks, no deadline would pass. Orleans waits for grains that run a transaction before it disposes them.
        foreach (var (_, attempt) in _attempts)
            HostWork.Run(attempt, static pending => pending.Tick(TimeSpan.MaxValue / 2));
        Watch.Dispose();
        Declared.Dispose();
    }

    private void Receive(ParticipantReply reply)
    {
        if (_attempts.TryGetValue(reply.Transaction, out var attempt))
            attempt.Receive(reply);
    }

    private bool IsRunning(TransactionId id) => _attempts.TryGetValue(id, out var attempt) && attempt.IsRunning;

    private void Tick()
    {
        var now = Now;
        foreach (var (_, attempt) in _attempts)
            attempt.Tick(now);
        _lostCalls?.Check(_attempts.Select(attempt => attempt.Value.Scope), now, () => Now);
        if (!_attempts.IsEmpty)
            return;
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Volatile.Write(ref _isTicking, 0);
        if (!_attempts.IsEmpty && Interlocked.Exchange(ref _isTicking, 1) == 0)
            _timer.Change(TickInterval, TickInterval);
    }
}
