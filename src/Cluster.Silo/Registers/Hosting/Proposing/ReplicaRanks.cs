using Cluster.Registers.Calling;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Whom this silo's reads ask first: its own replica, then the silos that answer, in the order in which their names follow its own. So a
/// silo's reads share messages, and each silo serves as many.
/// Only what a read costs rests on it. Safe for use by many threads at once.
/// </summary>
internal sealed class ReplicaRanks(ReplicaHosts hosts, TimeProvider time)
{
    private const int Last = int.MaxValue;

    private readonly SilentSilos _silent = new(time);

    /// <summary>The rank of a silo's replica for reads; the lowest are asked.</summary>
    public int Of(string silo)
    {
        if (silo == hosts.Local)
            return 0;
        if (hosts.IsUnreachable(silo))
            return Last;
        var names = hosts.Names;
        return hosts.Find(silo) is null || _silent.IsPassedOver(silo)
            ? Last
            : 1 + ((names.IndexOf(silo) - names.IndexOf(hosts.Local) + names.Count) % names.Count);
    }

    /// <summary>A read waited for the silo longer than it should.</summary>
    public void NotHeard(string silo) => _silent.NotHeard(silo);

    public void Heard(string silo) => _silent.Heard(silo);
}
