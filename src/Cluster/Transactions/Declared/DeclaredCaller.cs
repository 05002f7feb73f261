using System.Runtime.InteropServices;
using Cluster.Messaging;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Transactions.Declared;

/// <summary>
/// A process's session with the sequencer. Sends declared transactions in batches and resends unanswered ones. Thread-safe.
/// </summary>
internal sealed class DeclaredCaller : IDisposable
{
    private static readonly OutboxLimits Limits = new(MaxInFlight: 2, ItemsPerMessage: 512, BytesPerMessage: 1 << 20);
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long an idle session is reused. Must be shorter than the sequencer retains an idle session's results.</summary>
    private static readonly TimeSpan SessionIdleTimeout = TimeSpan.FromMinutes(15);

    private readonly IGrainFactory _grains;
    private readonly Lazy<string> _route;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private readonly long _began;
    private readonly long _token = Random.Shared.NextInt64(1, long.MaxValue);
    private readonly Lock _gate = new();
    private readonly Dictionary<(long Session, long Number), DeclaredWait> _open = [];
    private readonly Queue<DeclaredWait> _unsent = new();
    private readonly Outbox<DeclaredWait> _outbox;
    private IDeclaredSequencer? _sequencer;
    private long _session;
    private long _number;
    private TimeSpan _sessionAskedAt = -RetryInterval;
    private TimeSpan _lastReceivedAt;
    private int _leaving;
    private bool _isTicking;

    public DeclaredCaller(IGrainFactory grains, Lazy<string> route, TimeProvider time, ILogger logger)
    {
        (_grains, _route, _time, _logger, _began) = (grains, route, time, logger, time.GetTimestamp());
        _outbox = new(Limits, Departure.OnPool, SendAsync, (waits, failure) => logger.SubmissionLost(failure, waits.Length))
        {
            SizeOf = wait => wait.Code.Length,
        };
        _timer = time.CreateTimer(_ => HostWork.Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private TimeSpan Now => _time.GetElapsedTime(_began);

    public DeclaredWait Begin(byte[] code)
    {
        var wait = new DeclaredWait(code);
        lock (_gate)
        {
            if (_open.Count == 0 && _unsent.Count == 0 && Now - _lastReceivedAt > SessionIdleTimeout)
                _session = 0;
            _unsent.Enqueue(wait);
            if (!_isTicking)
            {
                _isTicking = true;
                _timer.Change(TickInterval, TickInterval);
            }

            SendUnderGate();
        }

        return wait;
    }

    /// <summary>Abandons a transaction. If it has not run by the time the sequencer is notified, it never will.</summary>
    /// <returns>Whether it was never sent.</returns>
    public bool End(DeclaredWait wait)
    {
        lock (_gate)
        {
            wait.IsGivenUp = true;
            _open.Remove((wait.Session, wait.Number));
            return wait.Session == 0;
        }
    }

    public void Receive(DeclaredAnswer[] answers)
    {
        lock (_gate)
        {
            _lastReceivedAt = Now;
            foreach (var answer in answers)
                Receive(answer);
            SendUnderGate();
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Receive(DeclaredAnswer answer)
    {
        switch (answer.Kind)
        {
            case DeclaredResultKind.Opened:
                if (_session == 0 && answer.Number == _token && answer.Value is { Length: sizeof(long) } value)
                    (_session, _number) = (MemoryMarshal.Read<long>(value), 0);
                break;
            case DeclaredResultKind.UnknownSession:
                if (answer.Session == _session)
                    _session = 0;
                foreach (var (key, lost) in _open.Where(open => open.Key.Session == answer.Session).ToArray())
                {
                    _open.Remove(key);
                    lost.Complete(answer);
                }

                break;
            default:
                if (_open.Remove((answer.Session, answer.Number), out var wait))
                    wait.Complete(answer);
                break;
        }
    }

    private void SendUnderGate()
    {
        if (_unsent.Count == 0)
            return;
        if (_session == 0)
        {
            if (Now - _sessionAskedAt < RetryInterval)
                return;
            _sessionAskedAt = Now;
            ThreadPool.UnsafeQueueUserWorkItem(
                static caller => _ = caller.SubmitAsync(new DeclaredSubmission(0, caller._token, 0, [], [])), this, preferLocal: false);
        }
        else
        {
            for (; _unsent.TryDequeue(out var wait); _leaving++)
                _outbox.Add(wait);
        }
    }

    private Task SendAsync(DeclaredWait[] waits) => Number(waits) is { } submission ? SubmitAsync(submission) : Task.CompletedTask;

    private async Task SubmitAsync(DeclaredSubmission submission)
    {
        try
        {
            await (_sequencer ??= _grains.GetGrain<IDeclaredSequencer>(0)).SubmitAsync(_route.Value, submission).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Unanswered calls are resent after any failure.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _logger.SubmissionLost(failure, submission.Calls.Length);
        }
    }

    private DeclaredSubmission? Number(DeclaredWait[] waits)
    {
        lock (_gate)
        {
            _leaving -= waits.Length;
            if (_session == 0)
            {
                // The session has ended in the meantime. The next tick requests a new one.
                Array.ForEach(waits, _unsent.Enqueue);
                return null;
            }

            var calls = new List<DeclaredCall>();
            foreach (var wait in waits)
            {
                if (wait.IsGivenUp || wait.Answer.IsCompleted)
                    continue;
                if (wait.Session == 0)
                {
                    (wait.Session, wait.Number) = (_session, ++_number);
                    _open.Add((wait.Session, wait.Number), wait);
                }

                wait.SentAt = Now;
                calls.Add(new DeclaredCall(wait.Number, wait.Code));
            }

            if (calls.Count == 0)
                return null;
            return new DeclaredSubmission(
                _session, 0, _number, [.. _open.Keys.Where(open => open.Session == _session).Select(open => open.Number)], [.. calls]);
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            if (_open.Count == 0 && _unsent.Count == 0 && _leaving == 0)
            {
                _isTicking = false;
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }

            foreach (var wait in _open.Values.Where(wait => Now - wait.SentAt >= RetryInterval))
            {
                wait.SentAt = Now;
                _unsent.Enqueue(wait);
            }

            SendUnderGate();
        }
    }
}
