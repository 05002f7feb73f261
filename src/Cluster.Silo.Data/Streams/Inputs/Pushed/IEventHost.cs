using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>A silo's share of the events that are pushed to the cluster. All methods are safe to repeat.</summary>
[Alias("Cluster.Streams.IEventHost")]
internal interface IEventHost : IGrainService
{
    /// <summary>Stores replicas of another silo's events. Returns when they are on disk.</summary>
    [Alias("Store"), ResponseTimeout("00:00:05")]
    Task StoreAsync([Immutable] IReadOnlyList<PushedEvent> events);

    /// <summary>Returns this silo's consecutive events after a sequence number in a log. Waits briefly if there are none.</summary>
    [Alias("Read"), ResponseTimeout("00:00:05")]
    Task<IReadOnlyList<PushedEvent>> ReadAsync(string log, long after, int limit, TimeSpan wait);

    /// <summary>The logs with events that were pushed to a name.</summary>
    [Alias("FindLogs"), ResponseTimeout("00:00:05")]
    Task<IReadOnlyList<string>> FindLogsAsync(string name);

    /// <summary>Drops a log's events up to a sequence number, because they will not be read again.</summary>
    [Alias("Forget"), ResponseTimeout("00:00:05")]
    Task ForgetAsync(string log, long through);
}

/// <summary>Reaches the event hosts of all silos.</summary>
internal sealed class EventHosts(SiloCalls<IEventHost> silos, ILocalSiloDetails local)
{
    /// <summary>This incarnation of this silo.</summary>
    public string Local { get; } = local.SiloAddress.ToParsableString();

    /// <summary>The active silos, by incarnation.</summary>
    public IReadOnlyDictionary<string, IEventHost> All =>
        silos.Active.ToDictionary(silo => silo.ToParsableString(), silo => silos.At(silo));
}
