using Cluster.Messaging.Hosting;

namespace Cluster.Registers.Protocol;

/// <summary>
/// The entry point for register operations, on the silo that the client is connected to. The grain key has no meaning, but different keys
/// may reach different silos.
/// </summary>
[Alias("Cluster.Registers.IRegisterGateway")]
internal interface IRegisterGateway : IGrainWithIntegerKey
{
    /// <summary>Starts operations and responds promptly. Unfinished ones are <see cref="RegisterReplyKind.Pending"/>.</summary>
    /// <remarks>
    /// The timeout is long so that a stalled silo still runs the operations. Orleans drops a message that is dequeued after its timeout,
    /// which would leave the outcomes unknown. Clients try other silos much sooner.
    /// </remarks>
    [Alias("Execute"), ResponseTimeout("00:01:00")]
    Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops);

    /// <summary>Waits briefly for any of the operations to complete, and returns the state of all of them.</summary>
    [Alias("Collect"), ResponseTimeout("00:00:10")]
    Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops);

    /// <summary>Returns this silo's link endpoint, or null if it accepts no links.</summary>
    [Alias("OfferLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> OfferLinkAsync();

    /// <summary>Returns another silo's link endpoint, or null if that silo accepts no links or is gone.</summary>
    [Alias("FindLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> FindLinkAsync(string silo);

    /// <summary>Collects operations that went to another silo over a link. If that silo is gone, this one answers.</summary>
    [Alias("CollectFrom"), ResponseTimeout("00:00:10")]
    Task<RegisterBatchReply> CollectFromAsync(string silo, RegisterOpKey[] ops);
}
