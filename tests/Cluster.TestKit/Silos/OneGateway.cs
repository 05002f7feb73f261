using System.Net;
using Orleans.Messaging;

namespace Cluster.TestKit.Silos;

/// <summary>Restricts a client to one silo's gateway.</summary>
internal sealed class OneGateway(IPEndPoint gateway) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => TimeSpan.FromMinutes(1);

    public bool IsUpdatable => false;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public Task<IList<Uri>> GetGateways() => Task.FromResult<IList<Uri>>([SiloAddress.New(gateway, 0).ToGatewayUri()]);
}
