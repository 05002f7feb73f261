using Cluster.Data.Pipelines;
using Cluster.Messaging;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Streams.Pipelines;

/// <summary>The calls of an operator on one silo. It stores nothing, because an epoch ends only after all its calls.</summary>
internal sealed class CallState<T, TResult>(CallNode<T, TResult> node, long epoch) : OperatorState(epoch)
{
    private const int MaxSimulatedAttempts = 5;
    private readonly Queue<(ItemOrigin Origin, T Item)> _waiting = [];
    private readonly Queue<Call> _calls = [];
    private readonly Queue<ArraySegment<byte>> _stamps = [];
    private StreamFlow _flow = null!;
    private ReadAhead _ahead = null!;
    private ClusterClient? _cluster;
    private TimeProvider _time = TimeProvider.System;
    private ILogger _logger = NullLogger.Instance;
    private int _running;

    public override long Count => 0;

    public override string? Problem => Failing is not { } call ? null
        : Held is { } held ? $"{node.Title} repeats a call for {BadEvents.Describe(held.Letter)}"
        : $"{node.Title} repeats a call: {call.Failure!.Message}";

    public override HeldEvent? Held => Failing is { } call ? HeldAt(call) : null;

    private Call? Failing => _calls.TryPeek(out var first) && first.Failure is not null ? first : null;

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark)
    {
    }

    public override void Start(StreamFlow flow)
    {
        (_flow, _cluster) = (flow, flow.Run.Services?.GetService<ClusterClient>());
        _logger = flow.Run.Services?.GetService<ILogger<StreamCall>>() ?? _logger;
        _time = flow.Run.Services?.GetService<TimeProvider>() ?? _time;
        _ahead = new ReadAhead(node.Limits.Concurrency * node.Limits.Batch, FollowsState(node), flow.Run.Clock);
    }

    /// <summary>While the task is an epoch behind, it does not see the events that the silo reads.</summary>
    public override long ReadLimit(long readInEpoch, bool isBehind) => isBehind ? 0 : _ahead.LimitAfter(readInEpoch);

    public override void Add(byte[] block, byte[]? stamps)
    {
        var rows = _flow.Rows.Get<(ItemOrigin, T)>();
        for (var reader = RowReader.Over(block); !reader.IsAtEnd; _ahead.Add())
            _waiting.Enqueue(rows.Read(reader));

        for (var list = StampList.Over(stamps); list is { IsAtEnd: false };)
            _stamps.Enqueue(list.Next());

        Poll();
    }

    public override void Poll()
    {
        // A simulation has one thread and no real time, so it waits for each call.
        for (StartCalls(); _calls.TryPeek(out var first) && (first.Outcomes.IsCompleted || _flow.Run.IsSimulated); StartCalls())
        {
            var outcomes = _calls.Dequeue().Outcomes.GetAwaiter().GetResult();
            foreach (var ((origin, item), (result, error, warning)) in first.Events.Zip(outcomes))
            {
                _flow.Resume(origin);
                _flow.Stamper?.Follow(_stamps.Dequeue());
                if (warning is not null)
                    _flow.Outcomes.Add(new EventCounts { Warned = 1, LastWarning = warning });

                if (error is null)
                    _flow.BranchesOf(node).Take(result!);
                else
                    _flow.Fail(item, error);
            }

            _ahead.Remove(outcomes.Length);
        }
    }

    public override bool TryClose(EpochClose close)
    {
        if (_ahead.Pending > 0)
            return false;

        _ahead.EndEpoch();
        return true;
    }

    protected override byte[] SealChanges(bool isWhole) => [];

    private static bool FollowsState(Node next) =>
        next.Parts.Inputs.Any(input => input is IGatheringNode and not ICallNode || FollowsState(input));

    /// <summary>The event to skip. A batch has none.</summary>
    private HeldEvent? HeldAt(Call call) => node.Limits.Batch == 1 && call.Events[0] is var (origin, item)
        ? new HeldException(new DeadLetter(BadEvents.TextOf(item, _flow.Code.Json), origin.Place, call.Failure!.Message)).Held
        : null;

    private void StartCalls()
    {
        while (_waiting.Count > 0 && Volatile.Read(ref _running) < node.Limits.Concurrency)
        {
            var call = new Call([.. Enumerable.Range(0, Math.Min(_waiting.Count, node.Limits.Batch)).Select(_ => _waiting.Dequeue())]);
            Interlocked.Increment(ref _running);
            call.Outcomes = RepeatAsync(call);
            _calls.Enqueue(call);
            if (!_flow.Run.IsSimulated)
                call.Outcomes.ConfigureAwait(false).GetAwaiter().OnCompleted(_flow.Run.Wake);
        }
    }

    private async Task<CallOutcome<TResult>[]> RepeatAsync(Call call)
    {
        var run = _flow.Run;
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    return await AttemptAsync(Array.ConvertAll(call.Events, one => one.Item)).ConfigureAwait(false);
                }
                catch (Exception e) when (!run.Stopping.IsCancellationRequested && !(run.IsSimulated && attempt == MaxSimulatedAttempts))
                {
                    if (!node.IsTransient(e))
                        return [.. call.Events.Select(_ => new CallOutcome<TResult>(default, e))];

                    call.Failure = e;
                    if (run.Share.Skipped is [_, ..] skipped && HeldAt(call) is { } held && skipped.Contains(held.Id))
                        return [new(default, e)];
                }

                var pause = TimeSpan.FromSeconds(run.IsSimulated ? 0 : Math.Min(5, 0.05 * Math.Pow(2, attempt)));
                await Task.Delay(pause, _time, run.Stopping).ConfigureAwait(false);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task<CallOutcome<TResult>[]> AttemptAsync(T[] events)
    {
        using var timeout = new CancellationTokenSource();
        using var timer = Cancellations.After(node.Limits.Timeout, timeout, _time, _logger);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _flow.Run.Stopping);
        var call = new StreamCall(_cluster, ending.Token);

        // The caller holds the silo's lock, and the function may block before its first await.
        var attempt = Task.Run(() => node.CallAsync(events, call), ending.Token);
        try
        {
            return await attempt.WaitAsync(ending.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (timeout.IsCancellationRequested)
        {
            // Libraries report cancellation with exceptions of their own.
            throw new TimeoutException($"The call did not finish within {node.Limits.Timeout.TotalSeconds:0.###} s.", e);
        }
    }

    private sealed class Call((ItemOrigin Origin, T Item)[] events)
    {
        public (ItemOrigin Origin, T Item)[] Events { get; } = events;

        public Task<CallOutcome<TResult>[]> Outcomes { get; set; } = null!;

        /// <summary>The last transient failure, if there was one.</summary>
        public Exception? Failure { get; set; }
    }
}
