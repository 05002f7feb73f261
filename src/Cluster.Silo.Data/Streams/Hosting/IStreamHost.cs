using Cluster.Messaging.Hosting;
using Cluster.Streams.Protocol;
using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>
/// A silo's share of all streams. It reads sources, keeps the state of its key groups, and receives pairs from other silos. It is addressed
/// by silo, so a call reaches that incarnation of the silo or fails. All methods are idempotent.
/// </summary>
[Alias("Cluster.Streams.IStreamHost")]
internal interface IStreamHost : IGrainService
{
    /// <summary>Starts a run. If that takes long, the driver must poll again.</summary>
    [Alias("Open"), ResponseTimeout("00:00:10")]
    Task<HostAnswer> OpenAsync([Immutable] StreamPlan plan, StreamShare share);

    /// <summary>Ends an epoch.</summary>
    [Alias("End"), ResponseTimeout("00:00:10")]
    Task<HostAnswer> EndAsync(string stream, EpochEnd end);

    /// <summary>Receives messages from another silo, and returns the next expected message number for each edge.</summary>
    [Alias("Deliver"), ResponseTimeout("00:00:10")]
    Task<Dictionary<int, long>> DeliverAsync(string stream, [Immutable] IReadOnlyList<StreamMessage> messages);

    /// <summary>How to open a link for <see cref="StreamDelivery"/>, or null if the silo accepts none.</summary>
    [Alias("Offer"), ResponseTimeout("00:00:10")]
    Task<LinkOffer?> OfferAsync();

    /// <summary>The silo's rows of a view at a committed epoch. Null when the silo is not in the run, or is past the epoch.</summary>
    [Alias("ReadView"), ResponseTimeout("00:00:20")]
    Task<ViewRows?> ReadViewAsync(string stream, int view, long run, long epoch);

    /// <summary>Whether the silo's share of a stream has ended with its code worker.</summary>
    [Alias("HasLost"), ResponseTimeout("00:00:05")]
    Task<bool> HasLostAsync(string stream);

    /// <summary>Ends the silo's share of a stream, unless the silo has joined a later run.</summary>
    [Alias("Close"), ResponseTimeout("00:00:05")]
    Task CloseAsync(string stream, long run);
}

/// <summary>The arguments of <see cref="IStreamHost.DeliverAsync"/> on a link.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamDelivery")]
internal sealed record StreamDelivery([property: Id(0)] string Stream, [property: Id(1)] IReadOnlyList<StreamMessage> Messages);

/// <summary>A silo's response to a driver.</summary>
/// <param name="IsOver">False if the operation is still running, so that the driver must poll again.</param>
/// <param name="Opened">Whether the run has begun.</param>
/// <param name="Report">The epoch's report, or null when the silo is not in the run.</param>
/// <param name="Trouble">The reason why the epoch cannot end, if known.</param>
/// <param name="Awaited">The tasks that keep the epoch from ending.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.HostAnswer")]
internal sealed record HostAnswer(
    [property: Id(0)] bool IsOver, [property: Id(1)] ShareAnswer? Opened = null, [property: Id(2)] EpochReport? Report = null,
    [property: Id(3)] OperatorTrouble? Trouble = null,
    [property: Id(4)] int[]? Awaited = null);
