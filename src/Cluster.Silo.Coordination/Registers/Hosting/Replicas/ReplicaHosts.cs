using Cluster.Messaging.Hosting;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Messages;
using Orleans.Runtime.Services;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Finds the replica hosts of silos by their stable names.</summary>
internal sealed class ReplicaHosts : GrainServiceClient<IReplicaHost>
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly SiloWatch _silos;
    private readonly PeerWatch _peers;
    private readonly DrillCuts _cuts;
    private readonly Links _siloLinks;
    private volatile Found? _found;
    private int _changes;

    public ReplicaHosts(
        IServiceProvider services, SiloWatch silos, PeerWatch peers, DrillCuts cuts, Links siloLinks, ILocalSiloDetails local)
        : base(services)
    {
        (_silos, _peers, _cuts, _siloLinks, Local) = (silos, peers, cuts, siloLinks, local.Name);
        silos.Changed += _ => Interlocked.Increment(ref _changes);
    }

    /// <summary>This silo's name.</summary>
    public string Local { get; }

    /// <summary>Whether a network partition separates this silo from a majority of silos.</summary>
    public bool IsCutOff => _peers.IsCutOff;

    /// <summary>The sorted names of the active silos, including this one once it is active.</summary>
    public IList<string> Names => Present.Keys;

    private SortedList<string, FoundHost> Present
    {
        get
        {
            // Read the counter before rebuilding, so that a concurrent change makes the next caller rebuild again.
            var changes = Volatile.Read(ref _changes);
            if (_found is not { } found || found.Changes != changes)
                _found = found = new Found(changes, FindHosts());
            return found.Present;
        }
    }

    /// <summary>Whether a silo is a member but cannot be reached over the network.</summary>
    public bool IsUnreachable(string name) => _peers.View.Unreachable is { Count: > 0 } names && names.Contains(name);

    /// <summary>The host of a silo; null while it is not a member.</summary>
    public IReplicaHost? Find(string name) => FindUncut(name) is { } host ? _cuts.Over(name, host) : null;

    /// <summary>The host of a silo, even if a drill has cut the link to it.</summary>
    public IReplicaHost? FindUncut(string name) => Present.GetValueOrDefault(name)?.Host;

    /// <summary>Sends requests to a silo's replicas, over a link if possible. Returns null if it is gone or unreachable.</summary>
    /// <inheritdoc cref="IReplicaHost.HandleAsync"/>
    public Task<byte[]>? TryHandle(string name, byte[] requests)
    {
        if (!Present.TryGetValue(name, out var found) || IsUnreachable(name))
            return null;
        var host = _cuts.Over(name, found.Host);
        return host == found.Host
            ? found.Route.AskAsync(LinkKind.ReplicaRequests, requests, RequestTimeout, host.HandleAsync)
            : host.HandleAsync(requests);
    }

    private SortedList<string, FoundHost> FindHosts()
    {
        // After a restart, the previous incarnation may still be listed. Use the newest.
        var present = new SortedList<string, FoundHost>(StringComparer.Ordinal);
        foreach (var name in _silos.Active.GroupBy(member => member.Name, StringComparer.Ordinal))
        {
            var silo = name.MaxBy(member => member.SiloAddress.Generation)!.SiloAddress;
            var host = GetGrainService(silo);
            present.Add(name.Key, new FoundHost(host, new LinkRoute(_siloLinks, host.OfferLinkAsync)));
        }

        return present;
    }

    private sealed record Found(int Changes, SortedList<string, FoundHost> Present);

    private sealed record FoundHost(IReplicaHost Host, LinkRoute Route);
}
