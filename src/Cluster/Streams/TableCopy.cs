namespace Cluster.Streams;

/// <summary>The state of a <see cref="TableCopy"/>.</summary>
public enum TableCopyState
{
    /// <summary>The copy waits for a snapshot, or is being filled from one. Queries get its earlier rows, with a warning.</summary>
    Filling,

    /// <summary>The copy follows its source.</summary>
    Following,

    /// <summary>The copy does not follow its source. Queries get its last rows, with a warning.</summary>
    Stopped,

    /// <summary>The source cannot be copied. The stream copies it as soon as that is possible.</summary>
    LeftOut,
}

/// <summary>One table of a stream that keeps plain copies of PostgreSQL's tables.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.TableCopy")]
public sealed record TableCopy
{
    /// <summary>Gets the name of the copy.</summary>
    [Id(0)]
    public required string Table { get; init; }

    /// <summary>Gets the present name of the source in PostgreSQL.</summary>
    [Id(1)]
    public required string Source { get; init; }

    /// <summary>Gets the copy's state.</summary>
    [Id(2)]
    public required TableCopyState State { get; init; }

    /// <summary>Gets why the copy has stopped, was left out or may differ from its source, or null.</summary>
    [Id(3)]
    public string? Message { get; init; }
}
