using Cluster.Messaging.Hosting;
using Cluster.Transactions.Declared;
using Cluster.Transactions.Protocol;
using Orleans.Concurrency;

namespace Cluster.Transactions.Calling;

/// <summary>The endpoint at which a process with coordinators or participants receives messages.</summary>
[Alias("Cluster.Transactions.ITransactionPeer")]
internal interface ITransactionPeer : IGrainObserver
{
    /// <summary>Delivers participants' responses. If the message is lost, the requester retries.</summary>
    [Alias("Hear"), OneWay]
    Task ReceiveAsync(ParticipantAnswer[] answers);

    /// <summary>
    /// Returns, for each attempt coordinated by this process, whether its code is still running. Participants may not yet know that an
    /// attempt has ended.
    /// </summary>
    [Alias("AreRunning"), ResponseTimeout("00:00:01")]
    Task<bool[]> AreRunningAsync(TransactionId[] attempts);

    /// <summary>Delivers the results of declared transactions. If the message is lost, the requester retries.</summary>
    [Alias("Answer"), OneWay]
    Task AnswerAsync(DeclaredAnswer[] answers);

    /// <summary>
    /// Delivers requests to participants on this silo, and forwards those whose participant has moved. The message may be lost.
    /// </summary>
    /// <param name="route">The route for responses.</param>
    /// <param name="calls">The requests.</param>
    [Alias("Deliver"), OneWay]
    Task DeliverAsync(string route, ParticipantCall[] calls);

    /// <summary>Returns this silo's link offer, or null if it accepts no links.</summary>
    [Alias("OfferLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> OfferLinkAsync();
}
