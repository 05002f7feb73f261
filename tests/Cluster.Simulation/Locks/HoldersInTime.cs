using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>
/// Checks that two clients never believe that they hold a lock in conflicting modes at the same true time. To do so, it reads the clocks of
/// all nodes.
/// </summary>
internal sealed class HoldersInTime
{
    private readonly List<Holder> _holders = [];
    private readonly Dictionary<string, long> _brokenThrough = [];
    private readonly Dictionary<string, long> _newestExclusive = [];

    private sealed record Holder(object Claim, string Name, LockMode Mode, long Token, SimulatedNode Node, int Life, Func<TimeSpan> Until);

    /// <summary>Whether clocks drift more than leases tolerate, so that only fencing tokens provide safety.</summary>
    public bool OnlyTokensCount { get; init; }

    public void Granted(Claim claim, SimulatedNode node, LockLink link) =>
        Granted(claim, claim.Terms.Name, claim.Mode, claim.Token, node, () => link.HeldUntil, isRenewal: false);

    public void Granted(object claim, string name, LockMode mode, long token, SimulatedNode node, Func<TimeSpan> until, bool isRenewal)
    {
        Ended(claim);
        var broken = _brokenThrough.GetValueOrDefault(name);
        var newcomer = new Holder(claim, name, mode, token, node, node.Life, until);
        if (!OnlyTokensCount)
        {
            foreach (var other in _holders)
            {
                if (other.Name == name && Exclude(other.Mode, mode) && other.Token > broken && token > broken
                    && Believes(other))
                {
                    throw new SimulationFailedException(
                        $"{name}: {node} holds it ({claim}) while {other.Node} does ({other.Claim}, until {other.Until()} on its "
                        + $"clock, which reads {other.Node.Clock.Now})");
                }
            }

            if (!isRenewal && token <= _newestExclusive.GetValueOrDefault(name) && token > broken)
            {
                throw new SimulationFailedException(
                    $"{name}: {node} was given token {LockToken.Format(token)} after "
                    + $"{LockToken.Format(_newestExclusive[name])} had been given");
            }
        }

        if (mode == LockMode.Exclusive)
            _newestExclusive[name] = Math.Max(token, _newestExclusive.GetValueOrDefault(name));
        _holders.Add(newcomer);
    }

    public void Ended(object claim) => _holders.RemoveAll(h => h.Claim == claim);

    /// <summary>Records a forced release, which the lock's current holders may not know about yet.</summary>
    public void Broken(string name, long through) => _brokenThrough[name] = Math.Max(through, _brokenThrough.GetValueOrDefault(name));

    public bool WasBroken(string name, long token) => token <= _brokenThrough.GetValueOrDefault(name);

    private static bool Believes(Holder holder) =>
        holder.Node.IsUp && holder.Node.Life == holder.Life && holder.Node.Clock.Now < holder.Until();

    private static bool Exclude(LockMode a, LockMode b) =>
        a == LockMode.Exclusive || b == LockMode.Exclusive || (a == LockMode.Upgradeable && b == LockMode.Upgradeable);
}
