using Orleans;

namespace Trips;

/// <summary>The state of <see cref="TripSaga"/>: a trip that is being booked.</summary>
[GenerateSerializer, Alias("Trips.Trip")]
public sealed record Trip
{
    /// <summary>The traveler's name.</summary>
    [Id(0)]
    public string Traveller { get; init; } = "";

    /// <summary>The destination.</summary>
    [Id(1)]
    public string Destination { get; init; } = "";

    /// <summary>The amount that the traveler can pay. A trip costs <see cref="TripSaga.Price"/>.</summary>
    [Id(2)]
    public int Budget { get; init; } = 1000;

    /// <summary>The items booked so far: flight, hotel, car.</summary>
    [Id(3)]
    public IReadOnlyList<string> Booked { get; init; } = [];

    /// <summary>The amount paid.</summary>
    [Id(4)]
    public int Paid { get; init; }
}
