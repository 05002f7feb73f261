using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;
using Cluster.LocalHosting.Processes;

namespace Cluster.LocalHosting.Supervision;

/// <summary>
/// What all supervisors of a run share. Once <paramref name="Impatience"/> is cancelled, processes that are to stop are killed.
/// </summary>
internal sealed record SupervisionContext(
    ProcessLauncher Launcher, LogStore Logs, StatusBoard Board, TimeProvider Time, CancellationToken Impatience);

/// <summary>Starts one resource when nothing is left that it waits for, watches it, starts it again when it dies, and stops it.</summary>
/// <param name="name">The process's name.</param>
/// <param name="group">The name of the group that it is a replica of, or its own.</param>
/// <param name="driver">How to start and check it; disposed with the supervisor.</param>
/// <param name="awaited">What it still waits for, as a reason for people, or null when it may start.</param>
/// <param name="context">What all supervisors share.</param>
internal sealed class Supervisor(string name, string group, ResourceDriver driver, Func<string?> awaited, SupervisionContext context)
    : IAsyncDisposable
{
    /// <summary>Deaths in a row, without once being healthy, after which a process is given up.</summary>
    public const int GiveUpAfter = 6;

    /// <summary>A process that was healthy and ran this long begins its row of deaths anew.</summary>
    public static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(30);

    /// <summary>Failed checks in a row that make a running resource unhealthy: one may be a busy machine's hiccup.</summary>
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

    /// <summary>
    /// How long to wait before a dead process is started again: half a second, doubled with each further death in a row, at most thirty
    /// seconds.
    /// </summary>
    public static TimeSpan PauseAfter(int deaths) => TimeSpan.FromSeconds(Math.Min(30, 0.25 * Math.Pow(2, deaths)));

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
            _life = LiveAsync(_stop.Token);
        }

        _command.Release();
    }

    /// <summary>Stops the resource gracefully. Completes when it has ended.</summary>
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
    /// Never throws: nobody awaits it before the resource is stopped, so that a fault of the engine itself is shown as the resource's
    /// state, too.
    /// </summary>
    private async Task LiveAsync(CancellationToken stop)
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
                {
                    throw new CannotStartException(driver.RunsToCompletion ? reason : $"{reason} (given up after {deaths} starts)");
                }

                reason += $"; starts again after {PauseAfter(deaths).TotalSeconds:0.#} s";
                Log(reason, isProblem: true);
                Set(_status with { State = ResourceState.Waiting, Reason = reason });
                await Task.Delay(PauseAfter(deaths), context.Time, stop);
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
            {
                return;
            }

            Set(_status with { State = ResourceState.Waiting, Reason = reason });
            await changed.WaitAsync(stop);
        }
    }

    /// <summary>
    /// Starts a process and watches it until it ends by itself, or is stopped because <paramref name="stop"/> asks for it. Gives its exit
    /// code, and why it ended.
    /// </summary>
    private async Task<(int ExitCode, string Reason)> RunAsync(ProcessSpec program, CancellationToken stop)
    {
        string? lastError = null;
        var process = context.Launcher.Start(program, (isError, line) =>
        {
            // What follows an unhandled exception is its stack.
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

        // A check that fails by a fault of its own ends the watch, and with it the process.
        await Task.WhenAny(process.Ended, watch);
        await ended.CancelAsync();
        await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!process.Ended.IsCompleted)
        {
            await EndAsync(process);
        }

        if (watch.IsFaulted)
        {
            await watch;
        }

        var exitCode = await process.Ended;
        var reason = exitCode > 128 ? $"was ended by signal {exitCode - 128}" : $"ended with exit code {exitCode}";
        return (exitCode, lastError is null || exitCode == 128 + Signals.Kill ? reason : $"{reason}: {lastError}");
    }

    /// <summary>Checks the resource, and says how it stands, until <paramref name="ended"/> is cancelled.</summary>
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
                {
                    Log($"is unhealthy: {reason}", isProblem: true);
                }

                Set(_status with { State = ResourceState.Unhealthy, Reason = reason });
            }

            await Task.Delay(_wasHealthy ? CheckWhileRunning : CheckWhileStarting, context.Time, ended);
        }
    }

    /// <summary>Asks a process to end, and kills it when it takes too long.</summary>
    private async Task EndAsync(ChildProcess process)
    {
        Log($"is asked to stop (process {process.Id})");
        Set(_status with { State = ResourceState.Stopping, Reason = null });
        process.Signal(driver.StopSignal);
        try
        {
            await process.Ended.WaitAsync(driver.StopTimeout, context.Time, context.Impatience);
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
