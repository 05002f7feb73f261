using System.Globalization;
using System.Text.Json.Serialization;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The read position in one part of a source.</summary>
/// <param name="Position">The reader's position.</param>
/// <param name="Clock">
/// The latest event time minus the allowed lateness, in ticks, or null before the first event. The minimum if there are several clocks.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.PartPosition")]
internal sealed record PartPosition([property: Id(0)] string Position, [property: Id(1)] long? Clock)
{
    /// <summary>All clocks of the part, separated by spaces, if it has more than one.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Clocks { get; init; }

    /// <inheritdoc cref="IStreamReader{T}.Origin"/>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Origin { get; init; }
}

/// <summary>A part of a source for a silo to read.</summary>
/// <param name="Source">The source's number in the pipeline.</param>
/// <param name="Name">The name that the source gave it.</param>
/// <param name="Position">The position to resume from, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.AssignedPart")]
internal sealed record AssignedPart([property: Id(0)] int Source, [property: Id(1)] string Name, [property: Id(2)] PartPosition? Position)
{
    public string Key => $"{Source}:{Name}";

    /// <summary>The part with this <see cref="Key"/>, without its position.</summary>
    public static AssignedPart Of(string key)
    {
        var end = key.IndexOf(':', StringComparison.Ordinal);
        return new AssignedPart(int.Parse(key.AsSpan(0, end), CultureInfo.InvariantCulture), key[(end + 1)..], null);
    }
}

/// <summary>The stored state of one silo's key groups: a sequence of documents, each a delta on the previous ones.</summary>
/// <param name="Silo">The silo that wrote them.</param>
/// <param name="Groups">The key groups.</param>
/// <param name="Documents">The names of the documents, oldest first.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StoredGroups")]
internal sealed record StoredGroups([property: Id(0)] string Silo, [property: Id(1)] int[] Groups, [property: Id(2)] string[] Documents);

/// <summary>A silo's assignment in one run of a stream.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.Share")]
internal sealed record StreamShare
{
    /// <summary>The run's number. Messages from earlier runs are ignored.</summary>
    [Id(0)]
    public required long Run { get; init; }

    /// <summary>The silo's index among the silos of the run.</summary>
    [Id(1)]
    public required int Index { get; init; }

    /// <summary>All silos of the run.</summary>
    [Id(2)]
    public required string[] Silos { get; init; }

    /// <summary>The index of the owning silo for each key group.</summary>
    [Id(3)]
    public required int[] Owners { get; init; }

    /// <summary>The committed epoch to resume from.</summary>
    [Id(4)]
    public required long Epoch { get; init; }

    [Id(5)]
    public required long Watermark { get; init; }

    /// <summary>The location of the stored state that the silo may need to load.</summary>
    [Id(6)]
    public required StoredGroups[] State { get; init; }

    [Id(7)]
    public required AssignedPart[] Parts { get; init; }

    /// <inheritdoc cref="StreamRecord.SlotWatermarks"/>
    [Id(8)]
    public Dictionary<int, long>? SlotWatermarks { get; init; }

    /// <inheritdoc cref="StreamRecord.Rewound"/>
    [Id(9)]
    public Watermarks? Rewound { get; init; }

    /// <summary>Whether the first epoch rebuilds the groups that aggregate running groups.</summary>
    [Id(10)]
    public bool Rebuilds { get; init; }

    /// <inheritdoc cref="StreamRecord.Skipped"/>
    [Id(11)]
    public string[] Skipped { get; init; } = [];

    public Watermarks Watermarks => new(Watermark, SlotWatermarks);
}

/// <summary>Ends an epoch on a silo.</summary>
/// <param name="Run">The run.</param>
/// <param name="Epoch">The epoch's number. The one before is committed and published.</param>
/// <param name="Watermark">Windows that end here or before close with the epoch.</param>
/// <param name="NewParts">Parts of sources to read from now on.</param>
/// <param name="Document">The prefix for the names of the silo's documents.</param>
/// <param name="SlotWatermarks">The watermarks of individual operators.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.EpochEnd")]
internal sealed record EpochEnd(
    [property: Id(0)] long Run,
    [property: Id(1)] long Epoch,
    [property: Id(2)] long Watermark,
    [property: Id(3)] AssignedPart[] NewParts,
    [property: Id(4)] string Document,
    [property: Id(5)] Dictionary<int, long>? SlotWatermarks)
{
    /// <summary>The sources of tables that any silo was still loading in the epoch before; null in the first epoch of a run.</summary>
    [Id(6)]
    public int[]? Loading { get; init; }
}

/// <summary>A silo's response to the start of a run.</summary>
/// <param name="IsOpen">Whether the silo has joined the run.</param>
/// <param name="Error">The reason why the pipeline cannot run on the silo, or null.</param>
/// <param name="IsFatal">Whether another run would fail too.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.ShareAnswer")]
internal sealed record ShareAnswer(
    [property: Id(0)] bool IsOpen, [property: Id(1)] string? Error = null, [property: Id(2)] bool IsFatal = false);

/// <summary>A silo's confirmation that it has written its part of an epoch to the shared storage.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.EpochReport")]
internal sealed record EpochReport
{
    [Id(0)]
    public required long Run { get; init; }

    [Id(1)]
    public required long Epoch { get; init; }

    /// <summary>The document with the state, or null when nothing has changed.</summary>
    [Id(2)]
    public string? State { get; init; }

    /// <summary>Whether the document is a full snapshot of the silo's groups, which makes earlier documents obsolete.</summary>
    [Id(3)]
    public bool IsWhole { get; init; }

    /// <summary>The document with the results, or null when there are none.</summary>
    [Id(4)]
    public string? Results { get; init; }

    /// <summary>The new positions of the source parts that have advanced.</summary>
    [Id(5)]
    public required IReadOnlyDictionary<string, PartPosition> Parts { get; init; }

    [Id(6)]
    public required SiloClock Clock { get; init; }

    /// <summary>How many events were read from each source.</summary>
    [Id(21)]
    public long[] SourceEvents { get; init; } = [];

    /// <summary>The reason why the pipeline failed on the silo. If set, the epoch cannot be committed.</summary>
    [Id(9)]
    public string? Error { get; init; }

    /// <summary>Whether another run would have the same <see cref="Error"/>.</summary>
    [Id(31)]
    public bool IsFatal { get; init; }

    /// <summary>The reason why the silo cannot continue reading, or null.</summary>
    [Id(10)]
    public string? Problem { get; init; }

    [Id(11)]
    public ReadingReport Reading { get; init; }

    /// <summary>One for each task.</summary>
    [Id(12)]
    public StageReport[] Stages { get; init; } = [];

    /// <summary>The clocks by the slots of the operators, if these differ.</summary>
    [Id(13)]
    public Dictionary<int, SiloClock>? Clocks { get; init; }

    /// <summary>The events that contributed to no result.</summary>
    [Id(14)]
    public EventCounts Counts { get; init; }

    /// <summary>The event that caused <see cref="Error"/> or <see cref="Problem"/>, if any.</summary>
    [Id(15)]
    public HeldEvent? Held { get; init; }

    /// <summary>Describes the silent input that holds back event time, if any.</summary>
    [Id(16)]
    public string? Silence { get; init; }

    /// <summary>The event time at which the input of <see cref="Silence"/> has stopped.</summary>
    [Id(22)]
    public long? SilentClock { get; init; }

    /// <summary>By the silo's clock, when it had the epoch's markers of all silos.</summary>
    [Id(30)]
    public long EndedAt { get; init; }

    /// <summary>The sources of tables that the silo has not yet read to their ends.</summary>
    [Id(20)]
    public int[]? Loading { get; init; }

    /// <summary>Whether the epoch's results cover each of the silo's parts up to an end that it has had during the run.</summary>
    [Id(40)]
    public bool HasCaughtUp { get; init; }

    /// <summary>Whether <see cref="Problem"/> is an error that is unlikely to pass soon, and not a wait.</summary>
    [Id(41)]
    public bool HasFault { get; init; }

    /// <summary>How many of <see cref="SourceEvents"/> are rows of tables that a SQL stream joins.</summary>
    [Id(42)]
    public long JoinedRows { get; init; }

    public long Events => SourceEvents.Sum() - JoinedRows;

    /// <summary>Whether the epoch has nothing to store.</summary>
    public bool IsEmpty => State is null && Results is null && !IsWhole && Parts.Count == 0;
}

/// <summary>Pairs for another silo's keys, or the marker that ends an epoch.</summary>
/// <param name="Run">The run.</param>
/// <param name="From">The sending silo's number.</param>
/// <param name="Edge">The edge's number.</param>
/// <param name="Number">The sequence number on this edge between the two silos, starting at 0.</param>
/// <param name="Epoch">The epoch that it belongs to.</param>
/// <param name="Pairs">The pairs, or null in a marker.</param>
/// <param name="Watermark">In a marker, the watermark that the epoch ends with.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamMessage")]
internal sealed record StreamMessage(
    [property: Id(0)] long Run,
    [property: Id(1)] int From,
    [property: Id(2)] int Edge,
    [property: Id(3)] long Number,
    [property: Id(4)] long Epoch,
    [property: Id(5)] byte[]? Pairs,
    [property: Id(6)] long Watermark)
{
    /// <summary>The <see cref="StampList"/> of the records in <see cref="Pairs"/>, if the receiving task needs one.</summary>
    [Id(7)]
    public byte[]? Stamps { get; init; }

    /// <summary>In a marker of a SQL stream, whether the sender requests a <see cref="SqlShuffle"/>.</summary>
    [Id(8)]
    public bool Shuffles { get; init; }

    /// <summary>In a marker, whether the sender knows that the epoch <see cref="EpochClose.IsPartial"/>.</summary>
    [Id(9)]
    public bool IsPartial { get; init; }
}

/// <summary>The location of a stream's state as of its last committed epoch.</summary>
/// <param name="Plan">The stream's definition.</param>
/// <param name="Run">The run.</param>
/// <param name="Epoch">The epoch.</param>
/// <param name="Watermark">The watermark that it ended with.</param>
/// <param name="Silos">The silos that have the state in memory; none when the stream does not run.</param>
/// <param name="State">The state in the shared storage.</param>
/// <param name="Closed">The times up to which the windows in that state have closed.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamLocation")]
internal sealed record StreamLocation(
    [property: Id(0)] StreamPlan Plan,
    [property: Id(1)] long Run,
    [property: Id(2)] long Epoch,
    [property: Id(3)] long Watermark,
    [property: Id(4)] string[] Silos,
    [property: Id(5)] StoredGroups[] State,
    [property: Id(6)] Watermarks? Closed)
{
    /// <inheritdoc cref="StreamRecord.IsFilling"/>
    [Id(7)]
    public bool IsFilling { get; init; }

    /// <summary>Whether a fault keeps the stream's results from changing. False if a user has stopped the stream.</summary>
    [Id(8)]
    public bool HasFault { get; init; }
}

/// <summary>Rows of a view.</summary>
/// <param name="Columns">Their names and types in SQL, as DuckDB's <c>read_json</c> takes them.</param>
/// <param name="Lines">A JSON object for each row.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.ViewRows")]
internal sealed record ViewRows([property: Id(0)] string Columns, [property: Id(1)] byte[] Lines)
{
    private const int MaxBytes = 64 << 20;

    public static void ThrowIfTooLarge(string view, long bytes)
    {
        if (bytes > MaxBytes)
        {
            throw new ClusterException(
                $"The view {view} has more than {MaxBytes >> 20} MiB of rows. "
                + $"Put a Where before ToView, keep its rows for a shorter time, or write them to files or PostgreSQL.");
        }
    }
}

/// <summary>The reason why an operator cannot finish an epoch, and the offending event if it can be skipped.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.OperatorTrouble")]
internal sealed record OperatorTrouble([property: Id(0)] string Problem, [property: Id(1)] HeldEvent? Held);
