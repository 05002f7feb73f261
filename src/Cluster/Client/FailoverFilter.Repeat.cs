using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Client;

internal sealed partial class FailoverFilter
{
    /// <summary>
    /// The number of attempts spaced <see cref="ClusterClientOptions.AttemptTimeout"/> apart. The interval then doubles each time.
    /// </summary>
    private const int SteadyAttempts = 4;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(400);

    // Resolved lazily, because the runtime itself depends on the filters.
    private readonly Lazy<IGrainReferenceRuntime> _runtime = new(services.GetRequiredService<IGrainReferenceRuntime>);

    private readonly RepeatBudget _repeats = new(time);

    /// <summary>
    /// Retries a call with overlapping attempts. A slow attempt can still win, so a call that needs longer than
    /// <see cref="ClusterClientOptions.AttemptTimeout"/> succeeds. If its silo has died, a later attempt gets the response.
    /// </summary>
    private async Task RepeatAsync(Call call)
    {
        var cancelled = call.Request.GetCancellationToken();
        var running = new List<Task<Response>>(capacity: 1);
        var pause = FirstPause;
        Exception? lastFailure = null;

        for (var attempts = 0; ;)
        {
            if (time.GetElapsedTime(call.Start) >= call.Deadline / 4)
                outage.Refresh();

            var isStarted = running.Count == 0 || _repeats.TryTake();
            if (isStarted)
            {
                if (++attempts > 1)
                    LogRepeating(logger, call, attempts, lastFailure);
                running.Add(Attempt.StartAsync(_runtime.Value, call.Context, call.Request));
            }

            var wait = isStarted ? TimeoutOf(attempts) : MaxDelay * (0.5 + Random.Shared.NextDouble());
            var nextAttempt = Earlier(time.GetElapsedTime(call.Start) + wait, call.Deadline);
            while (running.Count > 0
                && await FirstEndedAsync(running, nextAttempt - time.GetElapsedTime(call.Start)).ConfigureAwait(false) is { } ended)
            {
                var hasOvertaken = running[0] != ended;
                running.Remove(ended);
                if (ended.Exception?.InnerException is TimeoutException && IsOver(call))
                {
                    running.ForEach(OwnCalls.Forget);
                    throw GiveUp(call, lastFailure);
                }

                if (!IsLost(call, FailureOf(ended)))
                {
                    if (hasOvertaken)
                        _repeats.Reward();
                    running.ForEach(OwnCalls.Forget);
                    call.Context.Response = await ended.ConfigureAwait(false);
                    return;
                }

                lastFailure = FailureOf(ended);
                nextAttempt = Earlier(nextAttempt, time.GetElapsedTime(call.Start) + pause);
                pause = Earlier(pause * 2, MaxDelay);
            }

            if (nextAttempt - time.GetElapsedTime(call.Start) is { Ticks: > 0 } rest)
                await Task.Delay(rest, time, cancelled).ConfigureAwait(false);

            if (IsOver(call))
            {
                running.ForEach(OwnCalls.Forget);
                throw GiveUp(call, lastFailure);
            }
        }
    }

    /// <summary>How long to wait for an attempt, numbered from 1, before starting the next.</summary>
    private TimeSpan TimeoutOf(int attempt) => _options.AttemptTimeout * Math.Pow(2, Math.Clamp(attempt - SteadyAttempts, 0, 16));

    private async Task<Task<Response>?> FirstEndedAsync(List<Task<Response>> running, TimeSpan timeout)
    {
        var any = running.Count == 1 ? running[0] : (Task)Task.WhenAny(running);
        if (!any.IsCompleted && timeout > TimeSpan.Zero)
            await any.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        return running.Find(static attempt => attempt.IsCompleted);
    }

    private static Exception? FailureOf(Task attempt) =>
        attempt.IsCanceled ? new TaskCanceledException(attempt) : attempt.Exception?.InnerException;

    private static TimeSpan Earlier(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
