namespace Cluster.Streams;

/// <summary>Whether a stream runs.</summary>
public enum StreamState
{
    /// <summary>It runs, or will as soon as there are silos.</summary>
    Running,

    /// <summary>It was stopped. Starting it again goes on from there.</summary>
    Stopped,

    /// <summary>A function threw, or the pipeline could not be loaded, four times in a row. Starting it again tries again from the last epoch.</summary>
    Failed,
}

/// <summary>A stream at one moment.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamStatus")]
public sealed record StreamStatus
{
    /// <summary>The stream's name.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>Whether it runs.</summary>
    [Id(1)]
    public required StreamState State { get; init; }

    /// <summary>Why it has failed, or what keeps it from going on now; null when all is well.</summary>
    [Id(2)]
    public string? Problem { get; init; }

    /// <summary>When it was started for the first time.</summary>
    [Id(3)]
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The last epoch whose events count for good.</summary>
    [Id(4)]
    public long Epoch { get; init; }

    /// <summary>How many events were read.</summary>
    [Id(5)]
    public long Events { get; init; }

    /// <summary>How many of them came too late for all their windows.</summary>
    [Id(6)]
    public long Late { get; init; }

    /// <summary>Windows that end here or before have closed. Null when none has.</summary>
    [Id(7)]
    public DateTime? Watermark { get; init; }

    /// <summary>How many silos work on it.</summary>
    [Id(8)]
    public int Silos { get; init; }

    /// <summary>How many files, partitions or other parts of its sources it has read.</summary>
    [Id(9)]
    public int Inputs { get; init; }

    /// <summary>For how long an input has had unread events; zero when the stream keeps up.</summary>
    [Id(10)]
    public TimeSpan Lag { get; init; }

    /// <summary>The share of the last epoch, 0 to 1, in which a silo could not read because later stages or sinks were behind.</summary>
    [Id(11)]
    public double BackPressure { get; init; }

    /// <summary>How long it took to end, store and publish the last epoch.</summary>
    [Id(12)]
    public TimeSpan EpochTime { get; init; }

    /// <summary>The reading, and each operator with state, in the last epoch. Empty while the stream does not run.</summary>
    [Id(13)]
    public IReadOnlyList<StreamStage> Stages { get; init; } = [];

    /// <summary>The names of its views.</summary>
    [Id(14)]
    public IReadOnlyList<string> Views { get; init; } = [];

    /// <summary>
    /// How many of the late events were in time by their own input: time had moved on while that was idle or not yet there.
    /// </summary>
    [Id(15)]
    public long LateByIdleness { get; init; }

    /// <summary>
    /// How many events no operator or sink took, because of a <c>Where</c>, an empty <c>SelectMany</c> or a null key of a join.
    /// </summary>
    [Id(16)]
    public long Filtered { get; init; }

    /// <summary>How many events and results were set aside: as dead letters, by a skip, or for a time too far ahead.</summary>
    [Id(17)]
    public long SetAside { get; init; }

    /// <summary>
    /// The bad event that holds the stream up, shortened; null if none does. <see cref="StreamJob.SkipAsync"/> passes it.
    /// </summary>
    [Id(18)]
    public DeadLetter? HeldAt { get; init; }

    /// <summary>Why events are missing from results or windows stay open, each with its remedy.</summary>
    [Id(19)]
    public IReadOnlyList<string> Warnings { get => field ?? []; init; }
}

/// <summary>A stage of a stream in its last epoch, over all silos.</summary>
/// <param name="Name">What the stage does.</param>
/// <param name="PerSecond">The events that it read, or the values that it aggregated, in a second.</param>
/// <param name="Entries">The size of its state: about one for each key, window and aggregate.</param>
/// <param name="Delay">How long after the end of the epoch the stage had finished it. The stage where this jumps is the slow one.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamStage")]
public sealed record StreamStage([property: Id(0)] string Name, [property: Id(1)] double PerSecond, [property: Id(2)] long Entries, [property: Id(3)] TimeSpan Delay);
