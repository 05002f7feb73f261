using Cluster.Data.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The definition of a stream.</summary>
/// <param name="Name">The stream's name.</param>
/// <param name="Pipeline">The pipeline.</param>
/// <param name="Assembly">The uploaded build, or the file of the first required assembly. Null if there is no user code.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamPlan")]
internal sealed record StreamPlan([property: Id(0)] string Name, [property: Id(1)] string Pipeline, [property: Id(2)] string? Assembly)
{
    /// <summary>The sources, stateful operators, sinks and views. Pieces of the same kind are in pipeline order.</summary>
    [Id(3)]
    public StreamPiece[] Pieces { get; init; } = [];

    /// <summary>Distinguishes the stream from forgotten streams with the same name.</summary>
    [Id(4)]
    public Guid Life { get; init; }

    /// <summary>Changes with each upgrade.</summary>
    [Id(5)]
    public Guid Revision { get; init; }

    /// <summary>The version of the defaults that the stream was created with: 0 in 0.2.0, 1 up to 0.5.0, and 2 since.</summary>
    [Id(6)]
    public int Format { get; init; }

    /// <summary>When the stream first started. The driver fills it in from the stored stream.</summary>
    [Id(7)]
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>The statement that created the stream, or null if a program started it.</summary>
    [Id(8)]
    public string? Sql { get; init; }

    /// <summary>The documents with the tables that a SQL stream joins, or null.</summary>
    [Id(20)]
    public string[]? Documents { get; init; }

    /// <summary>A warning that the status shows as long as the stream has this plan, or null.</summary>
    [Id(21)]
    public string? Warning { get; init; }

    /// <summary>The <see cref="SqlField.SourceType"/> of each column of a SQL stream's view that has one, or null.</summary>
    [Id(22)]
    public Dictionary<string, string>? SourceTypes { get; init; }

    /// <summary>The length of an epoch while the stream keeps up with its sources, or null for the default.</summary>
    [Id(30)]
    public TimeSpan? Interval { get; init; }

    /// <summary>The culture of the program that first started the stream. Null for the invariant one, as in all streams of 0.5.0.</summary>
    [Id(31)]
    public PlanCulture? Culture { get; init; }

    /// <summary>Whether a SQL stream joins each event with its tables as they are, and keeps none for a row that comes later.</summary>
    [Id(32)]
    public bool IgnoresLaterRows { get; init; }

    /// <summary>Whether both run the same code. An edit of a referenced assembly changes the upload, and not the pipeline.</summary>
    public bool IsSameBuild(StreamPlan other) => Pipeline == other.Pipeline && Assembly == other.Assembly;

    /// <summary>Whether the pieces describe their types. Those that 0.3.0 stored do not, until a silo can load their build.</summary>
    public bool IsDescribed() => Array.Exists(Pieces, piece => piece.Shapes is not null);

    public IEnumerable<StreamPiece> Of(PieceKind kind) => Pieces.Where(piece => piece.Kind == kind);

    /// <summary>The name under which the silos keep the events that are pushed to an input.</summary>
    public string InboxOf(StreamPiece input) => $"{Name}/{Life:N}/{input.Slot}";
}

internal enum PieceKind
{
    Source,
    State,
    Sink,
    View,
}

/// <summary>A piece of a stream, described so that another build can be compared with it.</summary>
/// <param name="Kind">The kind of piece.</param>
/// <param name="Title">The display name.</param>
/// <param name="Form">A hash of the piece's storage format.</param>
/// <param name="Detail">A hash of the other inputs to its content: an operator's upstream functions, or a sink's row type.</param>
/// <param name="Slot">The number that its data is stored under.</param>
/// <param name="Name">The name of a view, a pushed input or an operator; otherwise null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StreamPiece")]
internal sealed record StreamPiece(
    [property: Id(0)] PieceKind Kind,
    [property: Id(1)] string Title,
    [property: Id(2)] string Form,
    [property: Id(3)] string Detail,
    [property: Id(4)] int Slot,
    [property: Id(5)] string? Name = null)
{
    /// <summary>The name prefix of the operator that keeps a view's rows. User-defined names cannot contain spaces.</summary>
    public const string ViewPrefix = "view ";

    /// <summary>Whether an upgrade may read this source again from its beginning, because it feeds only tables.</summary>
    [Id(6)]
    public bool MayReload { get; init; }

    /// <summary>For a join with a table, the numbers of the table's sources, separated by spaces.</summary>
    [Id(7)]
    public string? TableSources { get; init; }

    /// <summary>The shapes of the types that the piece stores, as its build has them.</summary>
    [Id(8)]
    public string? Shapes { get; init; }

    /// <summary>For an operator, a hash of its form without the types and <see cref="KeyCode"/>.</summary>
    [Id(9)]
    public string? Frame { get; init; }

    /// <summary>For an operator, a hash of the key selector that may change if the operator has a name.</summary>
    [Id(10)]
    public string? KeyCode { get; init; }

    /// <summary>For a pushed input, the <see cref="Shapes"/> that upgrades have replaced, each on a line.</summary>
    [Id(11)]
    public string? EarlierShapes { get; init; }

    /// <summary>For an operator, the layouts of its state if they are those of an earlier build. See <see cref="StoredTypes"/>.</summary>
    [Id(12)]
    public string? Layouts { get; init; }

    /// <summary>For an operator, whether its keys have times that are compared without their kinds. Those of 0.5.0 include them.</summary>
    [Id(13)]
    public bool IgnoresKinds { get; init; }
}
