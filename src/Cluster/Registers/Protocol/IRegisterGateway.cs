using Cluster.Messaging.Hosting;

namespace Cluster.Registers.Protocol;

/// <summary>
/// Takes operations on any registers into the cluster, on whichever silo the client is connected to. Keys mean nothing; different ones
/// may lead to different silos.
/// </summary>
[Alias("Cluster.Registers.IRegisterGateway")]
internal interface IRegisterGateway : IGrainWithIntegerKey
{
    /// <summary>
    /// Begins operations and answers soon, with what is done by then; the rest is <see cref="RegisterReplyKind.Pending"/>.
    /// </summary>
    /// <remarks>
    /// Orleans drops a message that a silo takes up later than the time-out here, and then nobody could tell what became of it. A silo that
    /// stalled is to carry it out all the same, so clients look elsewhere much sooner than that.
    /// </remarks>
    [Alias("Execute"), ResponseTimeout("00:01:00")]
    Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops);

    /// <summary>Waits a moment for any of the operations to end and tells the state of all.</summary>
    [Alias("Collect"), ResponseTimeout("00:00:10")]
    Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops);

    /// <summary>Where the silo takes links; null when it takes none.</summary>
    [Alias("OfferLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> OfferLinkAsync();

    /// <summary>Where another silo takes links; null when it takes none or is gone.</summary>
    [Alias("FindLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> FindLinkAsync(string silo);

    /// <summary>Collects operations that went to another silo over a link. If that silo is gone, this one answers.</summary>
    [Alias("CollectFrom"), ResponseTimeout("00:00:10")]
    Task<RegisterBatchReply> CollectFromAsync(string silo, RegisterOpKey[] ops);
}
