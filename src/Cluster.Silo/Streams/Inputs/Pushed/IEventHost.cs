using Cluster.Silo.Membership;
using Orleans.Concurrency;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>A silo's share of the events that are pushed to the cluster. All methods are safe to repeat.</summary>
[Alias("Cluster.Streams.IEventHost")]
internal interface IEventHost : IGrainService
{
    /// <summary>Keeps events of another silo. Returns when they are on the disk.</summary>
    [Alias("Store"), ResponseTimeout("00:00:05")]
    Task StoreAsync([Immutable] IReadOnlyList<PushedEvent> events);

    /// <summary>
    /// The events that follow a place in a log, as far as this silo has them without a gap. Waits a while for the first one.
    /// </summary>
    [Alias("Read"), ResponseTimeout("00:00:05")]
    Task<IReadOnlyList<PushedEvent>> ReadAsync(string log, long after, int limit, TimeSpan wait);

    /// <summary>The logs with events that were pushed to a name.</summary>
    [Alias("FindLogs"), ResponseTimeout("00:00:05")]
    Task<IReadOnlyList<string>> FindLogsAsync(string name);

    /// <summary>Nobody will ask for the events up to a place again.</summary>
    [Alias("Forget"), ResponseTimeout("00:00:05")]
    Task ForgetAsync(string log, long through);
}

/// <summary>Reaches the event hosts of all silos.</summary>
internal sealed class EventHosts(IServiceProvider services, SiloWatch silos, ILocalSiloDetails local)
    : GrainServiceClient<IEventHost>(services)
{
    /// <summary>This incarnation of this silo.</summary>
    public string Local { get; } = local.SiloAddress.ToParsableString();

    /// <summary>The silos that run, by incarnation.</summary>
    public IReadOnlyDictionary<string, IEventHost> All =>
        silos.Active.ToDictionary(member => member.SiloAddress.ToParsableString(), member => GetGrainService(member.SiloAddress));
}
