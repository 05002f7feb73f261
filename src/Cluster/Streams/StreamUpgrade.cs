using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>
/// Describes what a pipeline would keep of the stream that it takes over. Each entry names a source, stateful operator, sink or view.
/// </summary>
public sealed class StreamUpgrade
{
    private readonly Func<CancellationToken, Task<StreamJob>> _apply;

    internal StreamUpgrade(PlanChange change, Func<CancellationToken, Task<StreamJob>> apply)
    {
        (Kept, Changed, Added, Dropped) = (Titles(change.Kept), Titles(change.Changed), Titles(change.Added), Titles(change.Dropped));
        Differences = [.. change.Differences];
        _apply = apply;
    }

    /// <summary>Gets the parts that continue unchanged.</summary>
    public IReadOnlyList<string> Kept { get; }

    /// <summary>
    /// Gets the operators that keep their state although their functions or inputs changed, and the sinks whose row type changes.
    /// </summary>
    public IReadOnlyList<string> Changed { get; }

    /// <summary>Gets the new parts, which start empty. A new source is read from its beginning.</summary>
    public IReadOnlyList<string> Added { get; }

    /// <summary>Gets the parts that are removed, along with their state or positions.</summary>
    public IReadOnlyList<string> Dropped { get; }

    /// <summary>Gets the reasons why dropped operators cannot keep their state, such as a property whose type changed.</summary>
    public IReadOnlyList<string> Differences { get; }

    /// <summary>Takes over the stream and discards the parts listed in <see cref="Dropped"/>.</summary>
    /// <exception cref="ArgumentException">
    /// The stream has changed since the plan was made and more would be dropped, or the silos cannot run this build.
    /// </exception>
    public Task<StreamJob> ApplyAsync(CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(StreamUpgrade));
        return _apply(cancellationToken);
    }

    /// <summary>Returns one line for each part and each difference.</summary>
    public override string ToString() => string.Join(
        Environment.NewLine,
        new[] { ("kept", Kept), ("changed", Changed), ("added", Added), ("dropped", Dropped), ("because", Differences) }.SelectMany(
            list => list.Item2, (list, title) => $"{list.Item1,-8} {title}"));

    private static string[] Titles(IEnumerable<StreamPiece> pieces) => [.. pieces.Select(piece => piece.Title)];
}
