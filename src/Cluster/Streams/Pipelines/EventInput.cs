using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>A source on one silo.</summary>
internal abstract class EventInput
{
    public abstract ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="IStreamSource{T}.FindWithheld"/>
    public abstract IEnumerable<string> FindWithheld(
        IEnumerable<string> parts, IEnumerable<(string Part, string Position)> positions, CancellationToken cancellationToken);

    /// <inheritdoc cref="IStreamSource{T}.IsMissingAsync"/>
    public abstract ValueTask<bool> IsMissingAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="IStreamSource{T}.ProgressAt"/>
    public abstract string? ProgressAt(PartPosition? position);

    /// <summary>The parts of all sources of a stream, without positions.</summary>
    public static async Task<IReadOnlyList<AssignedPart>> FindPartsAsync(
        IReadOnlyList<EventInput> inputs, CancellationToken cancellationToken)
    {
        var parts = new List<AssignedPart>();
        for (var i = 0; i < inputs.Count; i++)
        {
            parts.AddRange(
                (await inputs[i].FindPartsAsync(cancellationToken).ConfigureAwait(false)).Select(part => new AssignedPart(i, part, null)));
        }

        return parts;
    }

    /// <summary>Lets the source drop the events before a committed position, if it keeps any.</summary>
    public abstract ValueTask ForgetAsync(string part, string position, CancellationToken cancellationToken);

    /// <summary>Creates the input for a part, which resumes at its committed position.</summary>
    public abstract PartInput PartOf(AssignedPart part, StreamCode code);
}

/// <inheritdoc cref="EventInput"/>
internal sealed class EventInput<T>(EventNode<T> node, IStreamSource<T> source, IConnections connections) : EventInput
{
    public override ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) =>
        source.FindPartsAsync(cancellationToken);

    public override IEnumerable<string> FindWithheld(
        IEnumerable<string> parts, IEnumerable<(string Part, string Position)> positions, CancellationToken cancellationToken) =>
        source.FindWithheld(parts, positions, cancellationToken);

    public override ValueTask<bool> IsMissingAsync(CancellationToken cancellationToken) => source.IsMissingAsync(cancellationToken);

    public override ValueTask ForgetAsync(string part, string position, CancellationToken cancellationToken) =>
        (source as IForgettingSource)?.ForgetAsync(part, position, cancellationToken) ?? default;

    public override PartInput PartOf(AssignedPart part, StreamCode code) => connections.PartOf(source, part, code)
        ?? new PartInput<T>(part, new PartClocks(code, part, source.HasSharedProducers), node, source);

    public override string? ProgressAt(PartPosition? position) => source.ProgressAt(position?.Position);
}
