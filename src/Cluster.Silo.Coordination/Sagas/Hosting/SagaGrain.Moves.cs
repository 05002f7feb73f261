using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Orleans.Runtime.Placement;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Moves the activation to a silo that has the saga's code, which during a rollout only some do.</summary>
internal sealed partial class SagaGrain
{
    /// <summary>Returns null, which makes the caller repeat its start.</summary>
    private async Task<bool?> MoveOrRefuseAsync(string kind, int? version, CancellationToken cancellationToken)
    {
        var (silo, silent) = await services.Silos.FindAsync(kind, version, cancellationToken);
        if (silo is not null)
        {
            // Another caller may have started a saga with this ID meanwhile.
            if (_driver is null)
                MoveTo(silo);
            return null;
        }

        DeactivateIfUnknown();
        var wanted = version is null ? $"'{kind}'" : $"'{kind}' with version {version}";
        if (silent is not null)
            throw new ClusterUnreachableException($"Nothing was started: {silent} may have the saga {wanted}, but did not answer.");

        var kinds = await services.Silos.ListKindsAsync(cancellationToken);
        var known = kinds.Count == 0 ? "They have none" : $"They have {string.Join(", ", kinds.Select(other => $"'{other.Name}'"))}";
        throw new ArgumentException(
            $"No saga {wanted} is registered at any silo. {known}. Register it with siloBuilder.AddSaga<...>().", nameof(kind));
    }

    private async Task MoveAndResumeAsync(SagaRecord record)
    {
        if ((await services.Silos.FindAsync(record.Kind, record.Version, _stopping.Token)).Silo is not { } silo)
            return;

        // The call waits for the move, and makes the new activation load the saga. If it is lost, the shard's next check does.
        MoveTo(silo);
        this.AsReference<ISagaGrain>().GetStatusAsync(null, TimeSpan.Zero, CancellationToken.None).Ignore();
    }

    private void MoveTo(SiloAddress silo) => GrainContext.Migrate(new() { [IPlacementDirector.PlacementHintKey] = silo });
}
