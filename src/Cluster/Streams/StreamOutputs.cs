using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A stream with all that it writes, ready to start.</summary>
public sealed class StreamOutputs
{
    private readonly IReadOnlyList<Node> _outputs;

    internal StreamOutputs(IReadOnlyList<Node> outputs) => _outputs = outputs;

    /// <summary>The same stream with further outputs, such as its late events. What the outputs have in common is worked out once.</summary>
    public StreamOutputs And(StreamOutputs others)
    {
        ArgumentNullException.ThrowIfNull(others);
        return new([.. _outputs, .. others._outputs]);
    }

    /// <summary>
    /// The same stream, which sets bad events aside instead of waiting at them: events that cannot be read, events and results for which a
    /// function throws, and results that a sink can never take. Each is counted, and written to this sink once.
    /// </summary>
    public StreamOutputs WithDeadLetters(StreamSink<DeadLetter> sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        return new([.. _outputs, EventStream<DeadLetter>.OutputOf(sink, new NodeParts([], []))]);
    }

    /// <summary>
    /// Starts the stream. It runs until it is stopped, whichever silo dies and whether or not the caller lives. Starting it again does nothing; if it was stopped, or has failed, it goes
    /// on where it was. Another build of the program takes the stream over, with its state.
    /// </summary>
    /// <param name="name">The stream's name in the cluster: 1 to 64 letters, digits, <c>-</c>, <c>_</c> or <c>.</c></param>
    /// <param name="cancellationToken">Stops the waiting; the stream may have started all the same.</param>
    /// <exception cref="ArgumentException">
    /// A function uses what cannot be sent to the silos, and the message names the variable; or taking the stream over would drop something: see <see cref="PlanUpgradeAsync"/>.
    /// Also when an operator or a sink could not follow the changes of running groups, and when the stream would read its own output.
    /// </exception>
    public Task<StreamJob> StartAsync(string name, CancellationToken cancellationToken = default) => Owner.StartAsync(name, _outputs, cancellationToken);

    /// <summary>Says what this pipeline would keep of a stream if it took it over. It changes nothing, and the silos need not have this build yet.</summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream of this name.</exception>
    public Task<StreamUpgrade> PlanUpgradeAsync(string name, CancellationToken cancellationToken = default) => Owner.PlanUpgradeAsync(name, _outputs, cancellationToken);

    private ClusterStreams Owner => _outputs.Select(OwnerOf).FirstOrDefault(owner => owner is not null)
        ?? throw new InvalidOperationException("These events are those of a test. Begin with cluster.Streams.From(...).");

    private static ClusterStreams? OwnerOf(Node node) =>
        node is IEventNode source ? source.Owner : node.Parts.Inputs.Select(OwnerOf).FirstOrDefault(owner => owner is not null);
}
