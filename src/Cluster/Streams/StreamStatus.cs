namespace Cluster.Streams;

/// <summary>The state of a stream.</summary>
public enum StreamState
{
    /// <summary>The stream is running, or will run as soon as silos are available.</summary>
    Running,

    /// <summary>The stream was stopped. A restart resumes where it left off.</summary>
    Stopped,

    /// <summary>
    /// A function threw an exception, or the pipeline could not be loaded, four times in a row. A restart retries from the last epoch.
    /// </summary>
    Failed,
}

/// <summary>A snapshot of a stream's status.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamStatus")]
public sealed record StreamStatus
{
    /// <summary>Gets the stream's name.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>Gets the stream's state.</summary>
    [Id(1)]
    public required StreamState State { get; init; }

    /// <summary>Gets the reason the stream failed or is currently blocked, or null if there is no problem.</summary>
    [Id(2)]
    public string? Problem { get; init; }

    /// <summary>Gets the SQL statement that created the stream, or null if a program started it.</summary>
    [Id(40)]
    public string? Query { get; init; }

    /// <summary>Gets the time the stream was first started.</summary>
    [Id(3)]
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Gets the last committed epoch.</summary>
    [Id(4)]
    public long Epoch { get; init; }

    /// <summary>Gets the number of events read.</summary>
    [Id(5)]
    public long Events { get; init; }

    /// <summary>Gets the number of events that arrived too late for all their windows.</summary>
    [Id(6)]
    public long Late { get; init; }

    /// <summary>Gets the watermark. Windows that end at or before it have closed. Null if none has closed.</summary>
    [Id(7)]
    public DateTime? Watermark { get; init; }

    /// <summary>Gets the number of silos that run the stream.</summary>
    [Id(8)]
    public int Silos { get; init; }

    /// <summary>Gets the number of files, partitions or other source inputs that the stream has read.</summary>
    [Id(9)]
    public int Inputs { get; init; }

    /// <summary>Gets how long an input has had unread events. Zero if the stream is keeping up.</summary>
    [Id(10)]
    public TimeSpan Lag { get; init; }

    /// <summary>
    /// Gets the fraction of the last epoch, from 0 to 1, during which a silo could not read because downstream stages or sinks were behind.
    /// </summary>
    [Id(11)]
    public double BackPressure { get; init; }

    /// <summary>Gets how long it took to close, store and publish the last epoch.</summary>
    [Id(12)]
    public TimeSpan EpochTime { get; init; }

    /// <summary>
    /// Gets the last epoch's statistics for the read stage and each stateful operator. Empty while the stream is not running.
    /// </summary>
    [Id(13)]
    public IReadOnlyList<StreamStage> Stages { get; init; } = [];

    /// <summary>Gets the names of the stream's views.</summary>
    [Id(14)]
    public IReadOnlyList<string> Views { get; init; } = [];

    /// <summary>
    /// Gets the number of late events that were on time by their own input's clock. The watermark had advanced while that input was idle or
    /// did not exist yet.
    /// </summary>
    [Id(15)]
    public long LateByIdleness { get; init; }

    /// <summary>
    /// Gets the number of events that reached no operator or sink because of a <c>Where</c>, an empty <c>SelectMany</c> or a null join key.
    /// </summary>
    [Id(16)]
    public long Filtered { get; init; }

    /// <summary>
    /// Gets the number of events and results that were set aside: as dead letters, by a skip, or because their time was too far ahead.
    /// </summary>
    [Id(17)]
    public long SetAside { get; init; }

    /// <summary>
    /// Gets the bad event that is blocking the stream, truncated, or null if there is none. <see cref="StreamJob.SkipAsync"/> skips it.
    /// </summary>
    [Id(18)]
    public DeadLetter? HeldAt { get; init; }

    /// <summary>Gets warnings that explain why events are missing from results or why windows stay open, each with a remedy.</summary>
    [Id(19)]
    public IReadOnlyList<string> Warnings { get => field ?? []; init; }
}

/// <summary>The statistics of a stream stage in the last epoch, across all silos.</summary>
/// <param name="Name">A description of the stage.</param>
/// <param name="PerSecond">The number of events read, or values aggregated, per second.</param>
/// <param name="Entries">The size of the stage's state: about one entry per key, window and aggregate.</param>
/// <param name="Delay">
/// How long after the end of the epoch the stage finished it. The stage at which the delay jumps is the bottleneck.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamStage")]
public sealed record StreamStage(
    [property: Id(0)] string Name, [property: Id(1)] double PerSecond, [property: Id(2)] long Entries, [property: Id(3)] TimeSpan Delay);
