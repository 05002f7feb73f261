using Cluster.Membership;
using Cluster.Messaging;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Client;

/// <summary>Asks the silos which of their stores does not answer, so that a call that waits for it can say so. Thread-safe.</summary>
internal sealed class StorageOutage(IServiceProvider services, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long? _askedAt;
    private volatile Report? _report;

    /// <summary>What the silos have reported recently, or null.</summary>
    public string? Problem => _report is { } report && time.GetElapsedTime(report.At) < MaxAge ? report.Problem : null;

    /// <summary>Asks in the background, outside the caller's transaction, and at most once in each <see cref="Interval"/>.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            if (_askedAt is { } at && time.GetElapsedTime(at) < Interval)
                return;

            _askedAt = time.GetTimestamp();
        }

        HostWork.Queue(this, static outage => OwnCalls.Forget(outage.AskAsync()));
    }

    private async Task AskAsync()
    {
        var silos = await new ClusterSilos(services.GetRequiredService<IGrainFactory>()).ListAsync().ConfigureAwait(false);
        _report = new(silos.Select(silo => silo.StorageProblem).FirstOrDefault(problem => problem is not null), time.GetTimestamp());
    }

    private sealed record Report(string? Problem, long At);
}
