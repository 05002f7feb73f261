using System.Collections.Concurrent;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.AspireHosting;

/// <summary>Adapts Aspire's services for the control API, the CLI and the console.</summary>
internal sealed partial class LocalApplication : ControlledApplication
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

    /// <summary>The last event of each replica of each resource, by its ID.</summary>
    private readonly ConcurrentDictionary<string, ResourceEvent> _latest = new(StringComparer.Ordinal);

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

    public override DateTimeOffset StartedAt => _run.StartedAt;

    public override string DataFolderPath => _run.Folder.FolderPath;

    public override LogStore Logs => _run.Logs;

    /// <summary>The URL of Aspire's dashboard, with its sign-in token. Null until it is running.</summary>
    public string? AspireDashboardUrl { get; private set; }

    public override IReadOnlyList<ResourceStatus> Statuses => [.. _resources.Where(IsInUse).Select(resource => resource.Status)];

    public override IReadOnlyList<(string Name, string Address)> ExternalEndpoints =>
    [
        .. Statuses.Where(status => status.Name == "dashboard")
            .SelectMany(status => status.Endpoints, (_, address) => ("Dashboard", _run.Control!.SignInLink(address))),
        .. AspireDashboardUrl is { } url ? [("Aspire", url)] : Array.Empty<(string, string)>(),
    ];

    protected override bool IsStopping => _lifetime.ApplicationStopping.IsCancellationRequested;

    public override bool IsProgram(string name) => Find(name) is { IsProgram: true };

    public override void Scale(string group, int count)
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
        await StopAllAsync([resource], Timeout.InfiniteTimeSpan, cancellationToken);
        if (shown.CancelRestart())
            Board.Publish(shown.Status);
    }

    /// <summary>
    /// Stops every replica of some resources, even of those that the control API does not list. Returns when their processes have exited,
    /// or after the timeout, so that one process cannot block the shutdown of the others.
    /// </summary>
    public async Task StopAllAsync(IReadOnlyCollection<IResource> resources, TimeSpan timeout, CancellationToken cancellationToken)
    {
        foreach (var shown in _resources.Where(known => resources.Contains(known.Resource)))
            shown.IsWanted = false;

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        var replicas = _latest.Values.Where(now => resources.Contains(now.Resource) && HasProcess(now.Snapshot));
        await Task.WhenAll(replicas.Select(replica => StopReplicaAsync(replica, limit.Token)));
    }

    protected override Task StartOneAsync(string name) => StartAsync(Find(name)!.Resource, _lifetime.ApplicationStopping);

    protected override Task StopOneAsync(string name) => StopAsync(Find(name)!.Resource, CancellationToken.None);

    protected override bool IsInGroup(string name, string group) => Find(name)?.Shown.Group == group;

    private static bool HasProcess(CustomResourceSnapshot snapshot) =>
        snapshot.State?.Text is "Running" or "Stopping" || snapshot is { State.Text: "Starting", StartTimeStamp: not null };

    /// <summary>Aspire finds a replica only by its own ID, and a wait for the resource's name ends with the first replica.</summary>
    private async Task StopReplicaAsync(ResourceEvent replica, CancellationToken cancellationToken)
    {
        var id = replica.ResourceId;
        try
        {
            var result = await _commands.ExecuteCommandAsync(id, KnownResourceCommands.StopCommand, cancellationToken)
                .WaitAsync(cancellationToken);
            if (!result.Success)
            {
                LogNotStopped(id, result.Message);
                return;
            }

            await _notifications.WaitForResourceAsync(
                replica.Resource.Name, now => now.ResourceId == id && !HasProcess(now.Snapshot), cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            LogNotStopped(id, "It did not exit in time.");
        }
    }

    private ShownResource? Find(string name) => _resources.FirstOrDefault(resource => resource.Name == name);

    /// <summary>Spare silos do not count until they start.</summary>
    private bool IsInUse(ShownResource resource) =>
        _groups.FirstOrDefault(group => group.Name == resource.Shown.Group) is not { } group || group.IsWanted(resource.Name)
            || !resource.IsDown;

    [LoggerMessage(LogLevel.Error, "{Resource} could not be started: {Reason}")]
    private partial void LogNotStarted(string resource, string? reason);

    [LoggerMessage(LogLevel.Warning, "{Resource} could not be stopped, and ends with the AppHost. {Reason}")]
    private partial void LogNotStopped(string resource, string? reason);
}
