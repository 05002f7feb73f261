using Cluster.Registers;
using Cluster.Registers.Protocol;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Stores which silos have which handlers, so that a message waits for a handler whose silos are all down.</summary>
internal sealed class Subscriptions(
    ClusterRegisters registers, OutboxHandlers handlers, IClusterMembershipService membership, TimeProvider time,
    ILogger<Subscriptions> logger) : BackgroundService
{
    /// <summary>A silo that has started and left since a read has changed the membership, so the read is valid until then.</summary>
    private volatile Snapshot? _read;

    private Register<Subscription[]> Register => registers.GetReserved<Subscription[]>(ReservedNames.Subscriptions);

    /// <summary>Lists the handlers of a message that only other silos have than those that have made an offer for it.</summary>
    public async Task<List<Subscription>> FindAbsentAsync(List<HandlerOffer> offers, CancellationToken cancellationToken)
    {
        var version = membership.CurrentSnapshot.Version;
        if (_read is { } known && known.Version == version && known.All.All(IsServed))
            return [];

        var all = (await Register.ReadAsync(cancellationToken: cancellationToken)).Value ?? [];
        _read = new Snapshot(version, all);
        return [.. all.Where(subscription => !IsServed(subscription))];

        bool IsServed(Subscription subscription) => offers.Exists(offer => subscription.Silos.Contains(offer.Silo))
            || !offers.Exists(offer => offer.Types.Contains(subscription.Message));
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        (Retry.Always(time, logger.NotSubscribed) with { MaxDelay = TimeSpan.FromSeconds(30) })
            .RunAsync(() => SubscribeAsync(stoppingToken), stoppingToken);

    /// <summary>
    /// Replaces this silo's subscriptions. It also speaks for the absent silos that had the same ones. Otherwise a silo that has left for
    /// good would keep a handler that the next deployment removes.
    /// </summary>
    private async Task SubscribeAsync(CancellationToken cancellationToken)
    {
        var own = handlers.ListRegistrations().ToHashSet();
        var found = await Register.ReadAsync(cancellationToken: cancellationToken);
        while (true)
        {
            var stored = (found.Value ?? []).SelectMany(one => one.Silos, (one, silo) => (Key: (one.Message, one.Handler), Silo: silo))
                .ToHashSet();
            var replaced = stored.Where(row => row.Silo == handlers.Silo).Select(row => row.Key).Concat(own).ToHashSet();
            var others = membership.CurrentSnapshot.Members.Values.Where(member => member.Status == SiloStatus.Active)
                .Select(member => member.Name).Except([handlers.Silo]).ToHashSet();
            var wanted = stored.Where(row => others.Contains(row.Silo) || !replaced.Contains(row.Key))
                .Concat(own.Select(key => (Key: key, handlers.Silo))).ToList();
            if (stored.SetEquals(wanted))
                return;

            var all = wanted.GroupBy(row => row.Key, row => row.Silo, (key, silos) => new Subscription(key.Item1, key.Item2, [.. silos]));
            var set = await Register.CompareAndSetAsync(found.Version, [.. all], cancellationToken: cancellationToken);
            if (set.Succeeded)
                return;
            found = set.Current;
        }
    }

    private sealed record Snapshot(MembershipVersion Version, Subscription[] All);
}

/// <summary>A handler, the type that it is registered for, and the silos that had it when they last started.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Sagas.Subscription")]
internal sealed record Subscription([property: Id(0)] string Message, [property: Id(1)] string Handler, [property: Id(2)] string[] Silos);

/// <summary>A silo's handlers for one type of message, and all the types for which a handler of that message can be registered.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Sagas.HandlerOffer")]
internal sealed record HandlerOffer([property: Id(0)] string Silo, [property: Id(1)] string[] Handlers, [property: Id(2)] string[] Types);
