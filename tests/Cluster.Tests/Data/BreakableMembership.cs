using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Cluster.Tests.Data;

/// <summary>A membership service that, once broken, throws an unexpected exception at every new watcher.</summary>
internal sealed class BreakableMembership(IClusterMembershipService inner) : IClusterMembershipService
{
    public const string Fault = "The membership is out of order.";

    public bool IsBroken { get; set; }

    public ClusterMembershipSnapshot CurrentSnapshot => inner.CurrentSnapshot;

    public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates =>
        IsBroken ? throw new NotSupportedException(Fault) : inner.MembershipUpdates;

    /// <summary>Decorates the silo's membership service.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var own = services.Last(service => service.ServiceType == typeof(IClusterMembershipService));
        services.Remove(own);
        services.AddSingleton(provider => new BreakableMembership((IClusterMembershipService)(own.ImplementationFactory is { } factory
            ? factory(provider)
            : ActivatorUtilities.CreateInstance(provider, own.ImplementationType!))));
        services.AddSingleton<IClusterMembershipService>(provider => provider.GetRequiredService<BreakableMembership>());
    }

    public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) =>
        inner.Refresh(minimumVersion, cancellationToken);

    public Task<bool> TryKill(SiloAddress siloAddress) => inner.TryKill(siloAddress);
}
