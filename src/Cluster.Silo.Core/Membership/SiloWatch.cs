using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>
/// Notifies a silo's components when silos join or leave. All silos agree on membership, but learn of a change at different times, so any
/// write that results from a change must still be fenced.
/// </summary>
internal sealed partial class SiloWatch(IClusterMembershipService membership, ILogger<SiloWatch> logger) : BackgroundService
{
    private volatile ClusterMembershipSnapshot? _latest;

    /// <summary>
    /// Raised once per status change, in membership version order, on one thread at a time and off the grain schedulers. Handlers should
    /// not block. An exception from a handler is logged, and the other handlers still run.
    /// </summary>
    public event Action<SiloChange>? Changed;

    /// <summary>The active silos in the latest snapshot, ordered by name.</summary>
    public IEnumerable<ClusterMember> Active =>
        (_latest ?? membership.CurrentSnapshot).Members.Values.Where(member => member.Status == SiloStatus.Active)
            .OrderBy(member => member.Name, StringComparer.Ordinal);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(stoppingToken))
        {
            var previous = _latest;
            _latest = snapshot;
            foreach (var change in (previous is null ? snapshot.AsUpdate() : snapshot.CreateUpdate(previous)).Changes)
            {
                Notify(new SiloChange(
                    change.Name, change.SiloAddress, previous?.GetSiloStatus(change.SiloAddress) ?? SiloStatus.None, change.Status));
            }
        }
    }

    private void Notify(SiloChange change)
    {
        if (change.IsDeath)
            LogDead(logger, change.Name, change.Address);
        else
            LogChanged(logger, change.Name, change.Address, change.Before, change.Now);

        foreach (var handler in Delegate.EnumerateInvocationList(Changed))
        {
            try
            {
                handler(change);
            }
#pragma warning disable CA1031 // A failing handler must not prevent the others from running.
            catch (Exception fault)
#pragma warning restore CA1031
            {
                LogListenerFailed(logger, fault, change.Name);
            }
        }
    }
}
