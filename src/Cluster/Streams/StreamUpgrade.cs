using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>What a pipeline would keep of the stream that it takes over. Each entry names a source, an operator with state, a sink or a view.</summary>
public sealed class StreamUpgrade
{
    private readonly Func<CancellationToken, Task<StreamJob>> _apply;

    internal StreamUpgrade(PlanChange change, Func<CancellationToken, Task<StreamJob>> apply)
    {
        (Kept, Changed, Added, Dropped) = (Titles(change.Kept), Titles(change.Changed), Titles(change.Added), Titles(change.Dropped));
        _apply = apply;
    }

    /// <summary>The pieces that go on as they are.</summary>
    public IReadOnlyList<string> Kept { get; }

    /// <summary>Operators that keep their state although their functions or inputs have changed, and sinks that get another type of row.</summary>
    public IReadOnlyList<string> Changed { get; }

    /// <summary>The pieces that begin empty. A new source is read from its beginning.</summary>
    public IReadOnlyList<string> Added { get; }

    /// <summary>The pieces that end, with their state or their positions.</summary>
    public IReadOnlyList<string> Dropped { get; }

    /// <summary>Takes the stream over, and gives up what <see cref="Dropped"/> lists.</summary>
    /// <exception cref="ArgumentException">The stream has changed since, so that more would be dropped; or the silos cannot run this build.</exception>
    public Task<StreamJob> ApplyAsync(CancellationToken cancellationToken = default) => _apply(cancellationToken);

    /// <summary>A line for each piece.</summary>
    public override string ToString() => string.Join(
        Environment.NewLine,
        new[] { ("kept", Kept), ("changed", Changed), ("added", Added), ("dropped", Dropped) }.SelectMany(list => list.Item2, (list, title) => $"{list.Item1,-8} {title}"));

    private static string[] Titles(IEnumerable<StreamPiece> pieces) => [.. pieces.Select(piece => piece.Title)];
}
