using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;
using Cluster.LocalHosting.Supervision;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.AspireHosting;

/// <summary>Adapts Aspire's services for the control API, the CLI and the console.</summary>
internal sealed partial class LocalApplication : IControlledApplication
{
    private const string AspireDashboard = "aspire-dashboard";

    private readonly LocalRun _run;
    private readonly ResourceNotificationService _notifications;
    private readonly ResourceLoggerService _loggers;
    private readonly ResourceCommandService _commands;
    private readonly IHostApplicationLifetime _lifetime;
    private readonly ILogger<LocalApplication> _logger;
    private readonly IReadOnlyList<ShownResource> _resources;
    private readonly IReadOnlyList<SiloGroup> _groups;
    private readonly StatusBoard _board = new();
    private readonly TaskCompletionSource _shutdown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public LocalApplication(
        LocalRun run,
        DistributedApplicationModel model,
        ResourceNotificationService notifications,
        ResourceLoggerService loggers,
        ResourceCommandService commands,
        IHostApplicationLifetime lifetime,
        ILogger<LocalApplication> logger)
    {
        _run = run;
        _notifications = notifications;
        _loggers = loggers;
        _commands = commands;
        _lifetime = lifetime;
        _logger = logger;
        _groups = [.. model.Resources.OfType<SiloGroup>()];
        _resources =
        [
            .. model.Resources.Where(resource => resource.HasAnnotationOfType<ShownAnnotation>())
                .Select(resource => new ShownResource(resource, run.Logs)),
        ];
    }

    public event Action<ResourceStatus>? StatusChanged
    {
        add => _board.StatusChanged += value;
        remove => _board.StatusChanged -= value;
    }

    public DateTimeOffset StartedAt => _run.StartedAt;

    public string DataFolderPath => _run.Folder.FolderPath;

    public LogStore Logs => _run.Logs;

    /// <summary>The URL of Aspire's dashboard, with its sign-in token. Null until it is running.</summary>
    public string? AspireDashboardUrl { get; private set; }

    public IReadOnlyList<ResourceStatus> Statuses => [.. _resources.Where(IsInUse).Select(resource => resource.Status)];

    public IReadOnlyList<(string Name, string Address)> ExternalEndpoints =>
    [
        .. Statuses.Where(status => status.Name == "dashboard")
            .SelectMany(status => status.Endpoints, (_, address) => ("Dashboard", address)),
        .. AspireDashboardUrl is { } url ? [("Aspire", url)] : Array.Empty<(string, string)>(),
    ];

    /// <summary>Completes when a shutdown is requested.</summary>
    public Task ShutdownRequested => _shutdown.Task;

    public Task Changed => _board.Changed;

    public void NotifyChanged() => _board.NotifyChanged();

    public bool IsProgram(string name) => _resources.Any(resource => resource.Name == name && resource.IsProgram);

    public Task StartResourceAsync(string name)
    {
        ThrowIfStopping();
        return Task.WhenAll(Named(name).Select(resource => StartAsync(resource.Resource, _lifetime.ApplicationStopping)));
    }

    public Task StopResourceAsync(string name) =>
        Task.WhenAll(Named(name).Select(resource => StopAsync(resource.Resource, CancellationToken.None)));

    public async Task RestartResourceAsync(string name)
    {
        await StopResourceAsync(name);
        await StartResourceAsync(name);
    }

    public void Scale(string group, int count)
    {
        ThrowIfStopping();
        if (_groups.FirstOrDefault(silos => silos.Name == group) is not { } scalable)
        {
            _ = Named(group);
            throw new RequestRefusedException(
                400, $"'{group}' has no replicas. These groups have: {string.Join(", ", _groups.Select(silos => silos.Name))}.");
        }

        if (scalable.Refuse(count) is { } reason)
            throw new RequestRefusedException(400, reason);

        _ = scalable.ScaleAsync(count, this, _lifetime.ApplicationStopping);
    }

    public void RequestShutdown() => _shutdown.TrySetResult();

    public Func<string, bool> NamesOf(string name)
    {
        if (name == LogStore.AppHost)
            return logged => logged == name;

        var isGroup = Named(name)[0].Name != name;
        return logged => isGroup ? _resources.Any(resource => resource.Name == logged && resource.Shown.Group == name) : logged == name;
    }

    /// <summary>Starts a resource unless it is already running.</summary>
    public async Task StartAsync(IResource resource, CancellationToken cancellationToken)
    {
        var shown = _resources.Single(known => known.Resource == resource);
        if (shown.IsDown)
        {
            shown.IsWanted = true;
            var result = await _commands.ExecuteCommandAsync(resource, KnownResourceCommands.StartCommand, cancellationToken);
            if (!result.Success && !result.Canceled)
                LogNotStarted(resource.Name, result.Message);
        }
    }

    /// <summary>Stops a resource and waits for its process to exit. A silo drains first.</summary>
    public async Task StopAsync(IResource resource, CancellationToken cancellationToken)
    {
        var shown = _resources.Single(known => known.Resource == resource);
        shown.IsWanted = false;
        if (!shown.IsDown && !shown.IsWaiting)
        {
            await _commands.ExecuteCommandAsync(resource, KnownResourceCommands.StopCommand, cancellationToken);
            await _notifications.WaitForResourceAsync(resource.Name, KnownResourceStates.TerminalStates, cancellationToken);
        }
        else if (shown.CancelRestart())
        {
            _board.Publish(shown.Status);
        }
    }

    /// <summary>Stops a client, even one that the control API does not list, and waits for its process to exit.</summary>
    public async Task StopClientAsync(IResource client, CancellationToken cancellationToken)
    {
        if (client.HasAnnotationOfType<ShownAnnotation>())
        {
            await StopAsync(client, cancellationToken);
        }
        else if (_notifications.TryGetCurrentState(client.Name, out var now) && now.Snapshot.State?.Text == KnownResourceStates.Running
            && (await _commands.ExecuteCommandAsync(client, KnownResourceCommands.StopCommand, cancellationToken)).Success)
        {
            await _notifications.WaitForResourceAsync(client.Name, KnownResourceStates.TerminalStates, cancellationToken);
        }
    }

    /// <summary>Spare silos do not count until they start.</summary>
    private bool IsInUse(ShownResource resource) =>
        _groups.FirstOrDefault(group => group.Name == resource.Shown.Group) is not { } group || group.IsWanted(resource.Name)
            || !resource.IsDown;

    private List<ShownResource> Named(string name)
    {
        var known = _resources.Where(IsInUse).ToList();
        var named = known.FindAll(resource => resource.Name == name || resource.Shown.Group == name);
        return named.Count > 0
            ? named
            : throw new RequestRefusedException(
                404, $"There is no resource '{name}'. There are: {string.Join(", ", known.Select(resource => resource.Name))}.");
    }

    private void ThrowIfStopping()
    {
        if (_shutdown.Task.IsCompleted || _lifetime.ApplicationStopping.IsCancellationRequested)
            throw new RequestRefusedException(409, "The AppHost is stopping. Start it again first.");
    }

    [LoggerMessage(LogLevel.Error, "{Resource} could not be started: {Reason}")]
    private partial void LogNotStarted(string resource, string? reason);
}
