using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Polly;
using Polly.Retry;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Retries one step, compensation or message delivery with backoff until it ends or is withdrawn. Runs off the grain's scheduler, because
/// the user's code may block.
/// </summary>
internal sealed class StepRun : IDisposable
{
    /// <summary>The number of recent attempts that the trace keeps.</summary>
    private const int KeptAttempts = 3;

    private readonly CancellationTokenSource _withdrawn;
    private readonly ResiliencePipeline<AttemptResult> _pipeline;
    private readonly Func<StepRun, CancellationToken, Task<AttemptResult>> _attempt;
    private readonly Action _changed;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly Queue<SagaAttempt> _ended = new();
    private SagaAttempt? _inFlight;
    private int? _input;
    private CancellationTokenSource? _pause;
    private bool _isWaiting;

    /// <param name="retry">The retry limit and the backoff.</param>
    /// <param name="attempt">Makes one attempt.</param>
    /// <param name="changed">Called when an attempt starts or a retry is scheduled.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stopping">Canceled when the grain deactivates.</param>
    public StepRun(
        RetryStrategyOptions<AttemptResult> retry, Func<StepRun, CancellationToken, Task<AttemptResult>> attempt, Action changed,
        TimeProvider time, CancellationToken stopping)
    {
        (_attempt, _changed, _time) = (attempt, changed, time);
        _withdrawn = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        retry.ShouldHandle = static arguments => ValueTask.FromResult(arguments.Outcome.Result == AttemptResult.Unknown);
        retry.OnRetry = arguments =>
        {
            Wait(arguments.RetryDelay);
            return ValueTask.CompletedTask;
        };

        // Polly's retry strategy requires at least one retry.
        var pipeline = new ResiliencePipelineBuilder<AttemptResult> { TimeProvider = time };
        _pipeline = retry.MaxRetryAttempts > 0 ? pipeline.AddRetry(retry).Build() : pipeline.Build();
    }

    /// <summary>The number of attempts started.</summary>
    public int Attempts { get; private set; }

    public string? LastError { get; private set; }

    /// <summary>Whether any attempt had an unknown outcome.</summary>
    public bool HadUnknown { get; private set; }

    /// <summary>Whether the participant has closed the step.</summary>
    public bool IsClosed { get; set; }

    public DateTimeOffset? NextAttemptAt { get; private set; }

    /// <summary>A snapshot of the attempts so far.</summary>
    public StepTrace Trace
    {
        get
        {
            lock (_gate)
                return new StepTrace(Attempts, [.. _ended.Concat(_inFlight is null ? [] : [_inFlight]).TakeLast(KeptAttempts)], _input);
        }
    }

    public static RetryStrategyOptions<AttemptResult> RetriesOf(SagaStepOptions options, bool mustSucceed) => new()
    {
        MaxRetryAttempts = mustSucceed ? int.MaxValue : options.Attempts - 1,
        BackoffType = DelayBackoffType.Exponential,
        UseJitter = true,
        Delay = options.FirstPause,
        MaxDelay = options.LongestPause,
    };

    public async Task<AttemptResult> RunAsync()
    {
        while (true)
        {
            using var pause = CancellationTokenSource.CreateLinkedTokenSource(_withdrawn.Token);
            lock (_gate)
                _pause = pause;
            try
            {
                return await _pipeline.ExecuteAsync(AttemptAsync, pause.Token);
            }
            catch (OperationCanceledException) when (_withdrawn.IsCancellationRequested)
            {
                return AttemptResult.Withdrawn;
            }
            catch (OperationCanceledException) when (pause.IsCancellationRequested)
            {
                // An operator requested a retry. Start the next attempt now and reset the backoff.
            }
            finally
            {
                lock (_gate)
                    _pause = null;
            }
        }
    }

    /// <summary>Ends the current backoff delay, if any, so that the next attempt starts now.</summary>
    public void RetryNow()
    {
        lock (_gate)
        {
            if (_isWaiting)
                _pause?.Cancel();
        }
    }

    /// <summary>Cancels the current attempt and prevents further ones.</summary>
    public void Withdraw() => _withdrawn.Cancel();

    /// <summary>Records the number of the run that produced the current attempt's input state.</summary>
    public void RecordInput(int input)
    {
        lock (_gate)
            _input = input;
    }

    public void Failed(string error, bool isUnknown)
    {
        LastError = error;
        HadUnknown |= isUnknown;
        lock (_gate)
        {
            if (_inFlight is not { } attempt)
                return;
            _inFlight = null;
            _ended.Enqueue(attempt with { EndedAt = _time.GetUtcNow(), Error = error });
            if (_ended.Count > KeptAttempts)
                _ended.Dequeue();
        }
    }

    public void Dispose() => _withdrawn.Dispose();

    private async ValueTask<AttemptResult> AttemptAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            (_isWaiting, NextAttemptAt) = (false, null);
            _inFlight = new SagaAttempt(++Attempts, _time.GetUtcNow(), null, null);
        }

        _changed();
        return await _attempt(this, cancellationToken);
    }

    private void Wait(TimeSpan pause)
    {
        lock (_gate)
            (_isWaiting, NextAttemptAt) = (true, _time.GetUtcNow() + pause);
        _changed();
    }
}
