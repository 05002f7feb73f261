using Cluster.Sagas;
using Orleans;

namespace Trips;

/// <summary>
/// Holds a seat while a manager decides, and then gives the traveler time to cancel. The seat is released if the manager declines or does
/// not respond in time.
/// </summary>
public sealed class TripWithApprovalSaga : Saga<TripRequest>
{
    /// <inheritdoc/>
    protected override void Define(SagaBuilder<TripRequest> saga) => saga
        .Step("flight", (step, token) => CountSeatsAsync(step, -1, token), (step, token) => CountSeatsAsync(step, +1, token))
        .WaitForSignal<Approval>("approval", request => request.DecideWithin, Decide)
        .Delay("cooling-off", request => request.CoolingOff)
        .Pivot("ticket", SendTicketAsync);

    private static TripRequest Decide(TripRequest request, Approval approval) => approval.Approved
        ? request with { ApprovedBy = approval.Name }
        : throw new SagaStepRefusedException($"{approval.Name} said no.");

    private static async Task CountSeatsAsync(SagaStep<TripRequest> step, int change, CancellationToken cancellationToken) =>
        await step.ApplyAsync(
            step.Cluster.Registers.Get<Guarded<int>>(TripSaga.StockOf("flight", step.State.Destination)),
            left => left + change >= 0 ? left + change : throw new SagaStepRefusedException("No flight is left."),
            cancellationToken);

    private static Task SendTicketAsync(SagaStep<TripRequest> step, CancellationToken cancellationToken)
    {
        step.Send("ticket", new Ticket { Traveller = step.State.Traveller, Destination = step.State.Destination });
        return Task.CompletedTask;
    }
}

/// <summary>The payload of the signal <c>approval</c>.</summary>
/// <param name="Approved">The decision.</param>
/// <param name="Name">The manager.</param>
public sealed record Approval(bool Approved, string Name);

/// <summary>The state of <see cref="TripWithApprovalSaga"/>.</summary>
[GenerateSerializer, Alias("Trips.TripRequest")]
public sealed record TripRequest
{
    /// <summary>The traveler's name.</summary>
    [Id(0)]
    public string Traveller { get; init; } = "";

    /// <summary>The destination.</summary>
    [Id(1)]
    public string Destination { get; init; } = "";

    /// <summary>How long the seat is held for the manager's decision.</summary>
    [Id(2)]
    public TimeSpan DecideWithin { get; init; } = TimeSpan.FromDays(3);

    /// <summary>How long the traveler can still cancel after the approval.</summary>
    [Id(3)]
    public TimeSpan CoolingOff { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The manager who approved.</summary>
    [Id(4)]
    public string? ApprovedBy { get; init; }
}
