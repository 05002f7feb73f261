using Cluster;
using Cluster.Sagas;

namespace Trips;

/// <summary>Handles tickets and records each one once, even if it is delivered twice.</summary>
public sealed class TicketOffice(ClusterClient cluster) : IOutboxHandler<Ticket>
{
    /// <summary>Returns the name of the register that maps the keys of a destination's tickets to their travelers.</summary>
    public static string SentTo(string destination) => $"trips/{destination}/tickets";

    /// <inheritdoc/>
    public async Task HandleAsync(Ticket message, string key, CancellationToken cancellationToken) =>
        await cluster.Registers.Get<SortedDictionary<string, string>>(SentTo(message.Destination)).UpdateAsync(
            sent => new SortedDictionary<string, string>(sent.Value ?? [], StringComparer.Ordinal) { [key] = message.Traveller },
            cancellationToken);
}
