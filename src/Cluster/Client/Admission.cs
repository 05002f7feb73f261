using Cluster.Messaging;

namespace Cluster.Client;

/// <summary>A call in the queue of an <see cref="Admission"/>. Exactly one of its methods is called, without a lock.</summary>
internal interface IWaitingCall
{
    /// <summary>Starts the call, which must later <see cref="Admission.Leave"/>. Returns false if its caller has given up.</summary>
    bool TryStart();

    /// <summary>Ends the call without effect.</summary>
    void Expire();
}

/// <summary>
/// Limits how many calls of one kind this process has in the cluster, and queues the rest in order. The limit rises while the cluster
/// answers within a target time, and falls while it does not. So the backlog waits here, where it costs the silos nothing. Thread-safe.
/// </summary>
/// <remarks>.NET's <c>ConcurrencyLimiter</c> cannot change its limit. Decision 112 explains the numbers.</remarks>
internal sealed class Admission
{
    private const int MaxWaiting = 1_000_000;
    private const double Step = 1.25;

    /// <summary>The rest of a call's timeout is kept for running it. A call that started later could end with an unknown outcome.</summary>
    private const double WaitShare = 0.6;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MinTarget = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Queue<(IWaitingCall Call, long ExpiresAt)> _waiting = new();
    private readonly int _firstLimit;
    private readonly int _maxLimit;
    private readonly TimeSpan _target;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private int _limit;
    private int _running;
    private int _measuring;
    private int _fast;
    private int _slow;
    private long _adjustedAt;
    private long _firstExpiry;

    /// <param name="firstLimit">The limit after a pause. It can fall to an eighth of this.</param>
    /// <param name="maxLimit">The highest limit.</param>
    /// <param name="registerTimeout">The timeout of register operations, which users raise for a slow network or disk.</param>
    /// <param name="time">The clock.</param>
    public Admission(int firstLimit, int maxLimit, TimeSpan registerTimeout, TimeProvider time)
    {
        (_firstLimit, _limit, _maxLimit, _time) = (firstLimit, firstLimit, maxLimit, time);
        _target = registerTimeout / 20 > MinTarget ? registerTimeout / 20 : MinTarget;
        using (ExecutionContext.SuppressFlow())
            _timer = time.CreateTimer(_ => HostWork.Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Explains why a call was not admitted.</summary>
    public static string Explain(string calls) =>
        $"This process starts {calls} faster than the cluster completes them, and this one was still in its queue. "
            + "Repeat it, start fewer at once (Parallel.ForEachAsync), or add silos.";

    /// <summary>Admits a call if it need not wait. An admitted call must <see cref="Leave"/>.</summary>
    public bool TryEnter()
    {
        lock (_gate)
        {
            if (_running >= _limit || _waiting.Count > 0)
                return false;
            if (_running++ == 0)
                _limit = _firstLimit;
            return true;
        }
    }

    /// <summary>Queues a call. It expires when too little of its timeout is left, or at once if the queue is full.</summary>
    public void Enqueue(IWaitingCall call, TimeSpan timeout)
    {
        var expiresAt = _time.GetTimestamp() + (long)(timeout.TotalSeconds * WaitShare * _time.TimestampFrequency);
        bool isQueued;
        lock (_gate)
        {
            if (_waiting.Count == 0)
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
            _firstExpiry = _waiting.Count == 0 ? expiresAt : Math.Min(_firstExpiry, expiresAt);
            if (isQueued = _waiting.Count < MaxWaiting)
                _waiting.Enqueue((call, expiresAt));
        }

        if (isQueued)
            Admit(ended: 0);
        else
            call.Expire();
    }

    /// <summary>Waits for a turn. Returns false if the call has expired.</summary>
    /// <exception cref="OperationCanceledException">The wait was canceled. The call is not admitted.</exception>
    public async ValueTask<bool> EnterAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (TryEnter())
            return true;

        var turn = new Turn();
        using var canceling = cancellationToken.UnsafeRegister(static (turn, token) => ((Turn)turn!).TrySetCanceled(token), turn);
        Enqueue(turn, timeout);
        return await turn.Task.ConfigureAwait(false);
    }

    public void Leave() => Admit(ended: 1);

    /// <summary>Starts timing a part of a call that depends only on the cluster. Pass the result to <see cref="EndMeasuring"/>.</summary>
    public long BeginMeasuring()
    {
        Interlocked.Increment(ref _measuring);
        return _time.GetTimestamp();
    }

    public void EndMeasuring(long began)
    {
        var now = _time.GetTimestamp();
        Interlocked.Decrement(ref _measuring);
        lock (_gate)
        {
            (_time.GetElapsedTime(began, now) > _target ? ref _slow : ref _fast)++;
            Adjust(now);
        }
    }

    private void Tick()
    {
        List<IWaitingCall> expired;
        lock (_gate)
        {
            Adjust(_time.GetTimestamp());
            expired = TakeExpired(_time.GetTimestamp());
            if (_waiting.Count > 0)
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
        }

        expired.ForEach(call => call.Expire());
        Admit(ended: 0);
    }

    /// <summary>Calls have different timeouts, so any of them may be the first to expire. A timer for each would cost more.</summary>
    private List<IWaitingCall> TakeExpired(long now)
    {
        List<IWaitingCall> expired = [];
        if (now < _firstExpiry)
            return expired;

        _firstExpiry = long.MaxValue;
        for (var left = _waiting.Count; left > 0; left--)
        {
            var waiting = _waiting.Dequeue();
            if (waiting.ExpiresAt <= now)
            {
                expired.Add(waiting.Call);
                continue;
            }

            _waiting.Enqueue(waiting);
            _firstExpiry = Math.Min(_firstExpiry, waiting.ExpiresAt);
        }

        return expired;
    }

    /// <summary>
    /// The majority of the calls that ended decides, so calls that hang on one lost silo do not hold up the others. If nothing is being
    /// measured, the admitted calls are waiting for the user's code and not for the cluster.
    /// </summary>
    private void Adjust(long now)
    {
        if (_time.GetElapsedTime(_adjustedAt, now) < Interval)
            return;

        var hasRoom = _fast > 0 || Volatile.Read(ref _measuring) == 0;
        if (_slow > _fast)
            _limit = Math.Max(_firstLimit / 8, (int)(Math.Min(_limit, _running) / Step));
        else if (hasRoom && _waiting.Count > 0)
            _limit = Math.Min(_maxLimit, (int)Math.Ceiling(_limit * Step));
        (_adjustedAt, _fast, _slow) = (now, 0, 0);
    }

    private void Admit(int ended)
    {
        while (true)
        {
            (IWaitingCall Call, long ExpiresAt) next;
            lock (_gate)
            {
                _running -= ended;
                if (_running >= _limit || !_waiting.TryDequeue(out next))
                    return;
                _running++;
            }

            // In a busy process, the timer may be late.
            var isLate = next.ExpiresAt <= _time.GetTimestamp();
            if (isLate)
                next.Call.Expire();
            ended = !isLate && next.Call.TryStart() ? 0 : 1;
        }
    }

    private sealed class Turn() : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously), IWaitingCall
    {
        public bool TryStart() => TrySetResult(true);

        public void Expire() => TrySetResult(false);
    }
}
