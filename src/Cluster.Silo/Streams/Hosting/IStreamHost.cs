using Cluster.Streams.Protocol;
using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>
/// A silo's share of all streams: it reads sources, keeps the state of its key groups, and takes pairs from the other silos. It is
/// addressed by silo, so a call goes to that incarnation of it or fails. All methods are safe to repeat.
/// </summary>
[Alias("Cluster.Streams.IStreamHost")]
internal interface IStreamHost : IGrainService
{
    /// <summary>Begins a run. When it takes long, the answer says that it is not over.</summary>
    [Alias("Open"), ResponseTimeout("00:00:10")]
    Task<HostAnswer> OpenAsync([Immutable] StreamPlan plan, StreamShare share);

    /// <summary>Ends an epoch.</summary>
    [Alias("End"), ResponseTimeout("00:00:10")]
    Task<HostAnswer> EndAsync(string stream, EpochEnd end);

    /// <summary>Takes messages of another silo, and yields for each edge the number of the one that is to come next.</summary>
    [Alias("Deliver"), ResponseTimeout("00:00:10")]
    Task<Dictionary<int, long>> DeliverAsync(string stream, [Immutable] IReadOnlyList<StreamMessage> messages);

    /// <summary>The silo's rows of a view at a committed epoch. Null when the silo is not in the run, or is past the epoch.</summary>
    [Alias("ReadView"), ResponseTimeout("00:00:20")]
    Task<ViewRows?> ReadViewAsync(string stream, int view, long run, long epoch);

    /// <summary>Ends the silo's share of a stream, unless it follows a later run.</summary>
    [Alias("Close"), ResponseTimeout("00:00:05")]
    Task CloseAsync(string stream, long run);
}

/// <summary>A silo's answer to a driver.</summary>
/// <param name="IsOver">False when the silo is still at it, and is to be asked again.</param>
/// <param name="Opened">Whether the run has begun.</param>
/// <param name="Report">The epoch's report, or null when the silo is not in the run.</param>
/// <param name="Trouble">What keeps the epoch from ending, if the silo knows.</param>
/// <param name="Awaited">The tasks that keep the epoch from ending.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.HostAnswer")]
internal sealed record HostAnswer(
    [property: Id(0)] bool IsOver, [property: Id(1)] ShareAnswer? Opened = null, [property: Id(2)] EpochReport? Report = null,
    [property: Id(3)] OperatorTrouble? Trouble = null,
    [property: Id(4)] int[]? Awaited = null);
