using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Cluster.AspireHosting;

/// <summary>Monitors the resources and their output, and restarts crashed ones.</summary>
internal sealed partial class LocalApplication
{
    /// <summary>Runs until the token is canceled.</summary>
    public async Task WatchAsync(CancellationToken stoppingToken)
    {
        await foreach (var change in _notifications.WatchAsync(stoppingToken))
        {
            _latest[change.ResourceId] = change;
            if (change.Resource.Name == AspireDashboard)
                AspireDashboardUrl ??= change.Snapshot.Urls.FirstOrDefault(url => url.Name is "http" or "https")?.Url;
            else if (_resources.FirstOrDefault(resource => resource.Resource == change.Resource) is { } resource)
                Observe(resource, change, stoppingToken);
        }
    }

    private void Observe(ShownResource resource, ResourceEvent change, CancellationToken stoppingToken)
    {
        if (resource.InstanceId != change.ResourceId && change.ResourceId != resource.Name)
        {
            resource.InstanceId = change.ResourceId;
            _ = FollowOutputAsync(resource, change.ResourceId, stoppingToken);
        }

        // Spare silos would fill Aspire's dashboard.
        if (change.Snapshot.IsHidden == IsInUse(resource))
        {
            _ = _notifications.PublishUpdateAsync(
                change.Resource, change.ResourceId, snapshot => snapshot with { IsHidden = !IsInUse(resource) });
        }

        var before = resource.Status;
        if (resource.Observe(change.Snapshot) is { } pause)
        {
            LogDied(resource.Name, resource.Status.Reason);
            _ = RestartAsync(resource, pause, stoppingToken);
        }

        if (resource.Status != before && IsInUse(resource))
            Board.Publish(resource.Status);
        else if (resource.Status != before)
            Board.NotifyChanged();
    }

    private async Task RestartAsync(ShownResource resource, TimeSpan pause, CancellationToken stoppingToken)
    {
        await Task.Delay(pause, stoppingToken);
        if (resource.IsWanted && resource.IsDown)
        {
            resource.Restarts++;
            await StartAsync(resource.Resource, stoppingToken);
        }
    }

    /// <summary>Stores a process's output and startup errors. Aspire's own startup messages remain in Aspire's dashboard.</summary>
    private async Task FollowOutputAsync(ShownResource resource, string instance, CancellationToken stoppingToken)
    {
        const string remark = "[sys] ";
        var hasProcess = resource.Resource is ContainerResource; // Keep the container engine's output, which explains a failed start.
        await foreach (var lines in _loggers.WatchAsync(instance).WithCancellation(stoppingToken))
        {
            foreach (var line in lines)
            {
                var text = WithoutTime(line.Content);
                var showsOutput = hasProcess && (resource.IsWanted || !resource.IsProgram);
                if (text.StartsWith(remark, StringComparison.Ordinal))
                    hasProcess = true;
                else if (line.IsErrorMessage || showsOutput)
                    Logs.Append(resource.Name, line.IsErrorMessage, text);
            }
        }
    }

    /// <summary>Removes Aspire's timestamp, because the log store adds its own.</summary>
    private static string WithoutTime(string line) =>
        line.IndexOf(' ', StringComparison.Ordinal) is > 19 and var end && line[4] == '-' && line[10] == 'T'
            && DateTime.TryParse(line.AsSpan(0, end), CultureInfo.InvariantCulture, out _)
            ? line[(end + 1)..]
            : line;

    [LoggerMessage(LogLevel.Warning, "{Resource} {Reason}")]
    private partial void LogDied(string resource, string? reason);
}
