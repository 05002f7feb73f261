using Cluster.Sagas;

namespace Trips;

/// <summary>
/// Requests a trip for a traveler and one for a companion, each as a child saga with its own approval. If one request fails, the other is
/// canceled, unless its ticket has been issued.
/// </summary>
public sealed class TripWithCompanionSaga : Saga<TripRequest>
{
    /// <inheritdoc/>
    protected override void Define(SagaBuilder<TripRequest> saga) => saga.Parallel(stage => stage
        .Child("traveler", nameof(TripWithApprovalSaga), trip => trip, (trip, booked) => trip with { ApprovedBy = booked.ApprovedBy })
        .Child("companion", nameof(TripWithApprovalSaga), trip => trip with { Traveller = $"{trip.Traveller}'s companion" }));
}
