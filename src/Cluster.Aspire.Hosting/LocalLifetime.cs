using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Terminal;
using Microsoft.Extensions.Hosting;

namespace Cluster.AspireHosting;

/// <summary>
/// Opens the control API before the first resource starts. At the end it stops clients, then drains silos, before Aspire stops their
/// storage. It handles the console and Ctrl+C only with the options of <see cref="ClusterApplication"/>.
/// </summary>
internal sealed class LocalLifetime(
    LocalRun run,
    LocalApplication application,
    DistributedApplicationModel model,
    DistributedApplicationExecutionContext execution,
    IHostApplicationLifetime lifetime,
    AppHostOptions? options = null)
    : IHostedLifecycleService, IDisposable
{
    /// <summary>Allows for the clients, then the silos, and then Aspire's own cleanup.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan ClientsTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SilosTimeout = TimeSpan.FromSeconds(40);

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private Task? _draining;
    private Task? _closing;
    private ControlServer? _control;
    private AppHostConsole? _console;
    private ConsoleFeed? _feed;
    private StopSignals? _signals;
    private Task _watch = Task.CompletedTask;

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        _control = new ControlServer(application);
        run.Control = await _control.StartAsync(cancellationToken) with { Secret = run.Secret };
        if (options is not null)
            OpenConsole(options);

        _ = StopWhenAskedAsync();
        _watch = application.WatchAsync(_stop.Token);
        await run.Folder.PublishAsync(run.Control, null, cancellationToken);
        _ = PublishClusterAsync(run.Control);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>A host may be stopped more than once. All callers await the same task.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _draining ??= DrainAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _closing ??= CloseAsync();
    }

    public void Dispose()
    {
        _signals?.Dispose();
        _stop.Dispose();
    }

    private void OpenConsole(AppHostOptions given)
    {
        _console = AppHostConsole.Create(given.Plain, () => application.Statuses);
        try
        {
            _feed = new ConsoleFeed(application, _console, given.Logs, TimeProvider.System);
        }
        catch (RequestRefusedException e)
        {
            throw ClusterApplication.Exit(2, $"--logs: {e.Message}");
        }

        _signals = new StopSignals(application.RequestShutdown, () => _ = ForceStopAsync());
    }

    private async Task DrainAsync(CancellationToken cancellationToken)
    {
        if (_feed is not null)
        {
            await _feed.CancelAnnouncementAsync();
            _console!.WriteLine("Stopping; silos drain first. Press Ctrl+C again to stop immediately.");
        }

        var clients = model.Resources.OfType<ClusterResource>().SelectMany(cluster => cluster.Clients);
        await application.StopAllAsync([.. clients], ClientsTimeout, cancellationToken);
        await application.StopAllAsync([.. Silos], SilosTimeout, cancellationToken);
    }

    private async Task CloseAsync()
    {
        await _stop.CancelAsync();
        await _watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_feed is not null)
        {
            await _feed.DisposeAsync();
            _console!.WriteLine("Stopped.");
            await _console.DisposeAsync();
        }

        await (_control?.DisposeAsync() ?? default);
        run.Logs.Dispose();
        run.Folder.Dispose();
    }

    /// <summary>
    /// Aspire's startup lasts while any resource waits for another, and it treats a stop during startup as an error. In that case, this
    /// method exits the process itself.
    /// </summary>
    private async Task StopWhenAskedAsync()
    {
        await application.ShutdownRequested;
        if (lifetime.ApplicationStarted.IsCancellationRequested)
        {
            lifetime.StopApplication();
            return;
        }

        await StoppingAsync(CancellationToken.None);
        await ForceStopAsync();
    }

    /// <summary>Kills the run's processes and exits. Aspire's orchestrator monitors this process and exits too.</summary>
    private async Task ForceStopAsync()
    {
        try
        {
            await StoppedAsync(CancellationToken.None);
        }
        finally
        {
            Environment.Exit(0);
        }
    }

    private IEnumerable<IResource> Silos => model.Resources.OfType<SiloGroup>().SelectMany(group => group.Silos);

    /// <summary>Publishes the settings for external programs. A container's address is known only once it is running.</summary>
    private async Task PublishClusterAsync(ControlInfo control)
    {
        if (Silos.FirstOrDefault() is { } silo)
            await run.Folder.PublishAsync(control, await ClusterSettings.OfAsync(silo, execution, _stop.Token), _stop.Token);
    }
}
