using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace Cluster.Silo;

/// <summary>Calls the grain service <typeparamref name="THost"/> of a given silo. A call reaches that incarnation or fails.</summary>
internal sealed class SiloCalls<THost>(IServiceProvider services, IClusterMembershipService membership, TimeProvider time)
    where THost : IGrainService
{
    private readonly Func<SiloAddress, THost> _at = services.GetService<IGrainServiceIds>() is { } ids
        ? silo => services.GetRequiredService<IGrainFactory>().GetGrain<THost>(ids.IdOf(typeof(THost), silo))
        : new InSilo(services).At;

    /// <summary>The active silos, in the same order on every silo.</summary>
    public IReadOnlyList<SiloAddress> Active => [.. ActiveMembers.Select(member => member.SiloAddress).Order()];

    /// <summary>The active silos with their names, in no particular order.</summary>
    public IReadOnlyList<ClusterMember> ActiveMembers =>
        [.. membership.CurrentSnapshot.Members.Values.Where(member => member.Status == SiloStatus.Active)];

    /// <summary>False once the silo is draining or dead. Its data must then be treated as lost.</summary>
    public bool IsActive(SiloAddress silo) => membership.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.Active;

    public THost At(SiloAddress silo) => _at(silo);

    /// <summary>The host at an address that <see cref="SiloAddress.ToParsableString"/> returned.</summary>
    public THost At(string silo) => At(SiloAddress.FromParsableString(silo));

    /// <inheritdoc cref="CallRetries.AskAsync"/>
    public Task<Reply<T>?> AskAsync<T>(
        SiloAddress silo, Func<THost, Task<T>> call, CallRetries retries, CancellationToken cancellationToken) =>
        retries.AskAsync(() => call(At(silo)), () => membership.CurrentSnapshot.GetSiloStatus(silo), time, cancellationToken);

    private sealed class InSilo(IServiceProvider services) : GrainServiceClient<THost>(services)
    {
        public THost At(SiloAddress silo) => GetGrainService(silo);
    }
}

/// <summary>Finds grain services from a process that is no silo.</summary>
internal interface IGrainServiceIds
{
    GrainId IdOf(Type service, SiloAddress silo);
}
