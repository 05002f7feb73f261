using Orleans;

namespace Trips;

/// <summary>The message that is sent to a traveler after a booking.</summary>
[GenerateSerializer, Alias("Trips.Ticket")]
public sealed record Ticket
{
    /// <summary>The traveler's name.</summary>
    [Id(0)]
    public string Traveller { get; init; } = "";

    /// <summary>The destination.</summary>
    [Id(1)]
    public string Destination { get; init; } = "";
}
