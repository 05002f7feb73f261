using Cluster.Registers;
using Cluster.Silo.Registers.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Runtime;
using Orleans.Serialization;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>The services that a silo's saga grains share.</summary>
internal sealed class SagaServices(
    SagaCatalog catalog,
    OutboxHandlers handlers,
    Subscriptions subscriptions,
    SagaSilos silos,
    SagaLister lister,
    ClusterRegisters registers,
    RegisterSpace space,
    IGrainFactory grains,
    Serializer serializer,
    SagaTelemetry telemetry,
    IOptions<ClusterSagasOptions> options,
    ILocalSiloDetails silo,
    IServiceProvider provider,
    TimeProvider time)
{
    public SagaCatalog Catalog => catalog;

    public OutboxHandlers Handlers => handlers;

    public Subscriptions Subscriptions => subscriptions;

    public SagaSilos Silos => silos;

    public SagaLister Lister => lister;

    public ClusterRegisters Registers => registers;

    public RegisterSpace Space => space;

    public IGrainFactory Grains => grains;

    public Serializer Serializer => serializer;

    public SagaTelemetry Telemetry => telemetry;

    public TimeSpan KeepFor => options.Value.KeepFor;

    public string Silo => silo.Name;

    public IServiceProvider Provider => provider;

    public TimeProvider Time => time;
}
