using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Transactions;
using Cluster.Transactions.Running;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Places a grain with transactional state beside its record. The grain's silo writes that record, so a silo with arbitrary grains would
/// send small messages to every other silo.
/// </summary>
internal sealed class ParticipantPlacement : PlacementStrategy;

/// <summary>Chooses <see cref="ParticipantPlacement"/> unless the application has chosen a placement, for the class or for all.</summary>
internal sealed class ParticipantPlacementResolver(IServiceProvider services) : IPlacementStrategyResolver
{
    public bool TryResolvePlacementStrategy(
        GrainType grainType, GrainProperties? properties, [NotNullWhen(true)] out PlacementStrategy? result)
    {
        var applies = properties?.Properties.ContainsKey(WellKnownGrainTypeProperties.PlacementStrategy) == false
            && services.GetRequiredService<GrainClassMap>().TryGetGrainClass(grainType, out var grainClass)
            && grainClass.GetConstructors().SelectMany(constructor => constructor.GetParameters()).Any(IsState)
            && services.GetService<PlacementStrategy>() is ResourceOptimizedPlacement
            && !services.GetServices<IPlacementStrategyResolver>()
                .Any(other => other != this && other.TryResolvePlacementStrategy(grainType, properties, out _));
        return (result = applies ? new ParticipantPlacement() : null) is not null;
    }

    private bool IsState(ParameterInfo parameter) =>
        parameter.IsDefined(typeof(TransactionalStateAttribute), inherit: false)
        || services.GetService<IOrleansBridge>()?.IsState(parameter) == true;
}

/// <summary>Implements <see cref="ParticipantPlacement"/>. Falls back to Orleans' placement when colocation gains nothing.</summary>
internal sealed class ParticipantDirector(
    RegisterConfigurations configurations,
    RegisterHomes homes,
    IClusterMembershipService membership,
    PlacementStrategy standard,
    PlacementDirectorResolver directors) : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var silos = context.GetCompatibleSilos(target);
        return (IPlacementDirector.GetPlacementHint(target.RequestContextData, silos) ?? Find(target.GrainIdentity, silos)) is { } silo
            ? Task.FromResult(silo)
            : directors.GetPlacementDirector(standard).OnAddActivation(standard, target, context);
    }

    public static int ShardOf(string participant) => RegisterShards.Of(ParticipantStore.Prefix + participant);

    /// <summary>The home of the participant's record. With more silos than homes, the record's replicas share the participants.</summary>
    public static string Choose(string participant, string home, IReadOnlyList<string> replicas, int silos) =>
        silos <= RegisterShards.Durable ? home : replicas[(int)(Fingerprint.Of(participant) % (ulong)replicas.Count)];

    private SiloAddress? Find(GrainId grain, SiloAddress[] silos)
    {
        var participant = grain.ToString();
        var shard = ShardOf(participant);
        if (configurations.Latest is not { } map || silos.Length <= map.Shards[shard].Members.Count)
            return null;

        // A silo that holds no replicas yet would get no grains, and grains stay where they are.
        var members = membership.CurrentSnapshot.Members;
        var names = Array.ConvertAll(silos, silo => members.GetValueOrDefault(silo)?.Name);
        if (names.Except(map.Shards.SelectMany(other => other.Members).Select(member => member.Name)).Any())
            return null;
        var chosen = Choose(participant, homes.All()[shard], [.. map.Shards[shard].Members.Select(member => member.Name)], silos.Length);
        return silos.Where((_, index) => names[index] == chosen).MaxBy(silo => silo.Generation);
    }
}
