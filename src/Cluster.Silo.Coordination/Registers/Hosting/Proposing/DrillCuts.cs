using Cluster.Silo.Registers.Messages;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Simulates a network partition for a drill by dropping register messages to some silos. A cut expires automatically. Thread-safe.
/// </summary>
internal sealed class DrillCuts(IOptions<ClusterRegistersOptions> options, TimeProvider time, ILogger<DrillCuts> logger)
{
    private volatile Cut? _cut;

    public bool AreDrillsAllowed => options.Value.AllowDrills;

    /// <summary>Cuts the links to these silos and restores all others. Returns false, with no effect, if drills are disabled.</summary>
    public bool TryCut(string[] silos, TimeSpan cutFor)
    {
        if (!AreDrillsAllowed)
            return false;
        if (silos.Length > 0)
            logger.LinksCut(string.Join(", ", silos), cutFor);
        else if (_cut is not null)
            logger.LinksHealed();
        _cut = silos.Length == 0 ? null : new Cut(silos.ToHashSet(StringComparer.Ordinal), time.GetTimestamp(), cutFor);
        return true;
    }

    /// <summary>Returns the host, or a substitute that drops every call while the link is cut.</summary>
    public IReplicaHost Over(string silo, IReplicaHost host)
    {
        var isLost = _cut is { } cut && cut.Silos.Contains(silo) && time.GetElapsedTime(cut.Since) < cut.For;
        return isLost ? new LostReplicaHost(silo, time) : host;
    }

    private sealed record Cut(HashSet<string> Silos, long Since, TimeSpan For);
}
