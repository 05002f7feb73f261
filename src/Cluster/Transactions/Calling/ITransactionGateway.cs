using Cluster.Messaging.Hosting;

namespace Cluster.Transactions.Calling;

/// <summary>
/// A client's entry point for requests to any participant, on a silo that the client is connected to. The key has no meaning, but different
/// keys may reach different silos.
/// </summary>
[Alias("Cluster.Transactions.ITransactionGateway")]
internal interface ITransactionGateway : IGrainWithIntegerKey
{
    /// <summary>Forwards requests. Responses go to <paramref name="route"/>, the ID of an <see cref="ITransactionPeer"/>.</summary>
    /// <returns>The silo's name.</returns>
    [Alias("Deliver"), ResponseTimeout("00:00:01")]
    Task<string> DeliverAsync(string route, ParticipantCall[] calls);

    /// <summary>Lists the prepared, undecided transactions of at least this age in this silo's replicas.</summary>
    [Alias("Undecided"), ResponseTimeout("00:00:05")]
    Task<UndecidedTransaction[]> UndecidedAsync(TimeSpan age);

    /// <summary>How long ago this silo learned that another had died; null if none has within the last minute.</summary>
    [Alias("SinceDeath"), ResponseTimeout("00:00:01")]
    Task<TimeSpan?> SinceDeathAsync();

    /// <summary>Returns this silo's link offer, or null if it accepts no links.</summary>
    [Alias("OfferLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> OfferLinkAsync();

    /// <summary>Returns another silo's link offer, or null if that silo accepts no links or is gone.</summary>
    [Alias("FindLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> FindLinkAsync(string silo);
}
