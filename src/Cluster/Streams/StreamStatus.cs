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
    // Arrays, as in the statuses that users have stored.
    [Id(20)]
    private readonly StreamOperator[]? _operators;

    [Id(42)]
    private readonly TableCopy[]? _copies;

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

    /// <summary>Gets how far the stream has read a database's snapshot or a very large transaction, or null if it is in neither.</summary>
    [Id(41)]
    public string? Progress { get; init; }

    /// <summary>Gets the time the stream was first started.</summary>
    [Id(3)]
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Gets the last committed epoch.</summary>
    [Id(4)]
    public long Epoch { get; init; }

    /// <summary>Gets the number of events read.</summary>
    [Id(5)]
    public long Events { get; init; }

    /// <summary>Gets the number of events that arrived too late for all their windows, or waited too long for a joined row.</summary>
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

    /// <summary>Gets how long an input has had unread events, or a sink has blocked an epoch. Zero if the stream keeps up.</summary>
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

    /// <summary>Gets warnings that explain why events are missing from results, windows stay open or predictions may be wrong.</summary>
    [Id(19)]
    public IReadOnlyList<string> Warnings { get => field ?? []; init; }

    /// <summary>
    /// Gets the stream's graph: its sources, stages, sinks and views, each after its inputs. Empty while the stream is not running.
    /// </summary>
    public IReadOnlyList<StreamOperator> Operators { get => _operators ?? []; init => _operators = value?.ToArray(); }

    /// <summary>Gets the state of each plain copy of a PostgreSQL table. Empty for other streams.</summary>
    public IReadOnlyList<TableCopy> Copies { get => _copies ?? []; init => _copies = value?.ToArray(); }

    /// <summary>Gets whether <see cref="Problem"/> is only about some of the <see cref="Copies"/>, while the others continue.</summary>
    [Id(43)]
    public bool IsProblemOfCopies { get; init; }

    /// <summary>Gets a tag of the pipeline, whether it is stopped, and <see cref="HeldAt"/>, for <see cref="StreamJob.IfMatch"/>.</summary>
    [Id(44)]
    public string? ETag { get; init; }

    /// <summary>
    /// Gets how many bytes of log PostgreSQL keeps for the stream's replication slot, or for the largest of several. A stopped stream has
    /// it too. Null if the stream has no slot, or the server has not answered for five minutes.
    /// </summary>
    [Id(50)]
    public long? RetainedLogBytes { get; init; }
}

/// <summary>The role of an operator in a stream.</summary>
public enum StreamOperatorKind
{
    /// <summary>The operator reads events.</summary>
    Source,

    /// <summary>The operator keeps state or makes calls. Filters and projections are part of the operator before them.</summary>
    Stage,

    /// <summary>The operator writes results. A sink without inputs writes dead letters.</summary>
    Sink,

    /// <summary>The operator shows the state of its inputs as a table. It has no statistics.</summary>
    View,
}

/// <summary>A node of a stream's graph, with its statistics across all silos.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamOperator")]
public sealed record StreamOperator
{
    /// <summary>Gets the operator's role.</summary>
    [Id(0)]
    public required StreamOperatorKind Kind { get; init; }

    /// <summary>Gets a description of the operator.</summary>
    [Id(1)]
    public required string Name { get; init; }

    /// <summary>Gets the indexes, in <see cref="StreamStatus.Operators"/>, of the operators that feed this one.</summary>
    [Id(2)]
    public required IReadOnlyList<int> Inputs { get; init; }

    /// <summary>
    /// Gets the number of events that a source has read, values that a stage has received, or results that a sink has written. A group
    /// receives a value for each aggregate. The count is not stored: a start, a skip, a rewind or the loss of a silo can reset it.
    /// </summary>
    [Id(3)]
    public long? Count { get; init; }

    /// <summary>Gets how fast <see cref="Count"/> grew in the last epoch. Null before the first one, and while one is overdue.</summary>
    [Id(4)]
    public double? PerSecond { get; init; }

    /// <summary>
    /// Gets the fraction of the last epoch, from 0 to 1, during which the stream waited for this stage or sink, on the silo that waited
    /// longest. While an epoch is overdue, it is 1 for the operators that block it and 0 for the others.
    /// </summary>
    [Id(5)]
    public double? BackPressure { get; init; }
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
