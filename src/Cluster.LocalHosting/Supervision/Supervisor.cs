using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;
using Cluster.LocalHosting.Processes;

namespace Cluster.LocalHosting.Supervision;

/// <summary>State shared by all supervisors. Once <paramref name="KillToken"/> is canceled, stopping processes are killed.</summary>
internal sealed record SupervisionContext(
    ProcessLauncher Launcher, LogStore Logs, StatusBoard Board, TimeProvider Time, CancellationToken KillToken);

/// <summary>Starts a resource when its dependencies are running, monitors it, restarts it after a crash, and stops it.</summary>
/// <param name="name">The process's name.</param>
/// <param name="group">The name of the group that it is a replica of, or its own.</param>
/// <param name="driver">The resource's driver, which is disposed with the supervisor.</param>
/// <param name="awaited">Describes the pending dependency, or returns null when the resource can start.</param>
/// <param name="context">The shared state.</param>
internal sealed class Supervisor(string name, string group, ResourceDriver driver, Func<string?> awaited, SupervisionContext context)
    : IAsyncDisposable
{
    /// <summary>The number of consecutive crashes after which a process that was never healthy is no longer restarted.</summary>
    public const int GiveUpAfter = 6;

    /// <summary>The crash count resets after a process has been healthy and has run this long.</summary>
    public static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(30);

    /// <summary>The consecutive failed checks that make a resource unhealthy. A single failure may only mean a busy machine.</summary>
    private const int FailuresToBeUnhealthy = 2;

    private static readonly TimeSpan CheckWhileStarting = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CheckWhileRunning = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _command = new(1, 1);
    private CancellationTokenSource _stop = new();
    private Task _life = Task.CompletedTask;
    private bool _wasHealthy;
    private bool _wasEverHealthy;

    private volatile ResourceStatus _status =
        new(name, driver.Type, group, ResourceState.Waiting, null, driver.Source, driver.Endpoints, null, null, 0, null, null);

    public ResourceStatus Status => _status;

    /// <summary>The restart backoff: 0.5 s, doubled after each consecutive crash, up to 30 s.</summary>
    public static TimeSpan RestartDelay(int deaths) => TimeSpan.FromSeconds(Math.Min(30, 0.25 * Math.Pow(2, deaths)));

    /// <summary>Starts the resource unless it is started already.</summary>
    public async Task StartAsync()
    {
        await _command.WaitAsync();
        if (_life.IsCompleted)
        {
            _stop.Dispose();
            _stop = new CancellationTokenSource();
            _wasEverHealthy = false;
            Set(_status with { State = ResourceState.Waiting, Reason = null, ExitCode = null });
            _life = SuperviseAsync(_stop.Token);
        }

        _command.Release();
    }

    /// <summary>Stops the resource gracefully and waits for it to exit.</summary>
    public async Task StopAsync()
    {
        await _command.WaitAsync();
        await _stop.CancelAsync();
        await _life;
        _command.Release();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await driver.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>
    /// Never throws, because the task is not awaited until the resource is stopped. Even engine faults are reported as the resource's
    /// state.
    /// </summary>
    private async Task SuperviseAsync(CancellationToken stop)
    {
        await Task.Yield();
        try
        {
            for (var deaths = 0; ;)
            {
                await WaitForOthersAsync(stop);
                if (await driver.PrepareAsync(stop) is not { } program)
                {
                    await WatchAsync(stop);
                    continue;
                }

                var began = context.Time.GetTimestamp();
                var (exitCode, reason) = await RunAsync(program, stop);
                Set(_status with { ProcessId = null, ExitCode = exitCode });
                if (exitCode == 0 || stop.IsCancellationRequested)
                {
                    Log($"ended with exit code {exitCode}");
                    Set(_status with { State = ResourceState.Exited, Reason = null });
                    return;
                }

                deaths = _wasHealthy && context.Time.GetElapsedTime(began) >= StableAfter ? 1 : deaths + 1;
                if (driver.RunsToCompletion || (deaths >= GiveUpAfter && !_wasEverHealthy))
                    throw new CannotStartException(driver.RunsToCompletion ? reason : $"{reason} (gave up after {deaths} starts)");

                reason += $"; starts again after {RestartDelay(deaths).TotalSeconds:0.#} s";
                Log(reason, isProblem: true);
                Set(_status with { State = ResourceState.Waiting, Reason = reason });
                await Task.Delay(RestartDelay(deaths), context.Time, stop);
                Set(_status with { Restarts = _status.Restarts + 1 });
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            Set(_status with { State = ResourceState.Exited, Reason = null, ProcessId = null });
        }
        catch (Exception e)
        {
            Log($"cannot run: {(e is CannotStartException ? e.Message : e)}", isProblem: true);
            Set(_status with
            {
                State = ResourceState.FailedToStart,
                Reason = e is CannotStartException ? e.Message : $"the engine failed: {e.Message}",
                ProcessId = null,
            });
        }
    }

    private async Task WaitForOthersAsync(CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var changed = context.Board.Changed;
            if (awaited() is not { } reason)
                return;

            Set(_status with { State = ResourceState.Waiting, Reason = reason });
            await changed.WaitAsync(stop);
        }
    }

    /// <summary>
    /// Runs and monitors a process until it exits or <paramref name="stop"/> is canceled. Returns the exit code and the reason.
    /// </summary>
    private async Task<(int ExitCode, string Reason)> RunAsync(ProcessSpec program, CancellationToken stop)
    {
        string? lastError = null;
        var process = context.Launcher.Start(program, (isError, line) =>
        {
            // Keep the first line of an unhandled exception. The rest is its stack trace.
            if (isError && !string.IsNullOrWhiteSpace(line)
                && lastError?.StartsWith("Unhandled exception", StringComparison.Ordinal) != true)
            {
                lastError = line.Trim();
            }

            context.Logs.Append(name, isError, line);
        });
        Log($"was started as process {process.Id}");
        Set(_status with
        {
            State = ResourceState.Starting,
            Reason = null,
            ProcessId = process.Id,
            StartedAt = context.Time.GetUtcNow(),
            ExitCode = null,
            LogFile = context.Logs.FileOf(name),
        });

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var watch = WatchAsync(ended.Token);

        // A health check that throws ends the watch, and the process is then stopped.
        await Task.WhenAny(process.Ended, watch);
        await ended.CancelAsync();
        await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.Ended.IsCompleted)
            await EndAsync(process);

        if (watch.IsFaulted)
            await watch;

        var exitCode = await process.Ended;
        var reason = exitCode > 128 ? $"was ended by signal {exitCode - 128}" : $"ended with exit code {exitCode}";
        return (exitCode, lastError is null || exitCode == 128 + Signals.Kill ? reason : $"{reason}: {lastError}");
    }

    /// <summary>Runs health checks and updates the status until <paramref name="ended"/> is canceled.</summary>
    private async Task WatchAsync(CancellationToken ended)
    {
        _wasHealthy = false;
        for (var failures = 0; ;)
        {
            var (isHealthy, reason) = await driver.CheckAsync(ended);
            ended.ThrowIfCancellationRequested();
            failures = isHealthy ? 0 : failures + 1;
            _wasHealthy |= isHealthy;
            _wasEverHealthy |= isHealthy;
            if (isHealthy || !_wasHealthy)
            {
                Set(_status with { State = isHealthy ? ResourceState.Running : ResourceState.Starting, Reason = reason });
            }
            else if (failures >= FailuresToBeUnhealthy)
            {
                if (failures == FailuresToBeUnhealthy)
                    Log($"is unhealthy: {reason}", isProblem: true);

                Set(_status with { State = ResourceState.Unhealthy, Reason = reason });
            }

            await Task.Delay(_wasHealthy ? CheckWhileRunning : CheckWhileStarting, context.Time, ended);
        }
    }

    /// <summary>Signals a process to stop, and kills it after the timeout.</summary>
    private async Task EndAsync(ChildProcess process)
    {
        Log($"is stopping (process {process.Id})");
        Set(_status with { State = ResourceState.Stopping, Reason = null });
        process.Signal(driver.StopSignal);
        try
        {
            await process.Ended.WaitAsync(driver.StopTimeout, context.Time, context.KillToken);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            Log($"has not stopped yet and is killed (process {process.Id})", isProblem: true);
            process.KillTree();
            await process.Ended;
        }
    }

    private void Log(string text, bool isProblem = false) => context.Logs.Append(LogStore.AppHost, isProblem, $"{name} {text}");

    private void Set(ResourceStatus status)
    {
        if (status != _status)
        {
            _status = status;
            context.Board.Publish(status);
        }
    }
}
