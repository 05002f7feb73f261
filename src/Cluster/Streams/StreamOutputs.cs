using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A stream pipeline with its outputs, ready to start.</summary>
public sealed class StreamOutputs
{
    private readonly IReadOnlyList<Node> _outputs;

    internal StreamOutputs(IReadOnlyList<Node> outputs) => _outputs = outputs;

    /// <summary>Adds more outputs to the stream, such as its late events. Operators that the outputs share run only once.</summary>
    public StreamOutputs And(StreamOutputs others)
    {
        ArgumentNullException.ThrowIfNull(others);
        return new([.. _outputs, .. others._outputs]);
    }

    /// <summary>
    /// Makes the stream set bad events aside instead of blocking on them. This covers events that cannot be read, events and results for
    /// which a function throws, and results that a sink can never accept. Each is counted and written once to the given sink.
    /// </summary>
    public StreamOutputs WithDeadLetters(StreamSink<DeadLetter> sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        return new([.. _outputs, EventStream<DeadLetter>.OutputOf(sink, new NodeParts([], []))]);
    }

    /// <summary>
    /// Starts the stream. It runs until it is stopped, even if a silo or the caller dies. Starting a running stream has no effect, and
    /// starting a stopped or failed stream resumes it. If the caller is a different build of the program, it takes over the stream and its
    /// state.
    /// </summary>
    /// <param name="name">The stream's name in the cluster: 1 to 64 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>.</param>
    /// <param name="cancellationToken">Cancels the wait. The stream may still have started.</param>
    /// <exception cref="ArgumentException">
    /// A function captures a variable that cannot be sent to the silos (the message names it), taking over the stream would drop something
    /// (see <see cref="PlanUpgradeAsync"/>), an operator or sink cannot handle updates from running groups, or the stream would read its
    /// own output.
    /// </exception>
    public Task<StreamJob> StartAsync(string name, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(StreamOutputs));
        return Owner.StartAsync(name, _outputs, cancellationToken);
    }

    /// <summary>
    /// Reports what this pipeline would keep if it took over an existing stream. Changes nothing, and does not require the silos to have
    /// this build.
    /// </summary>
    /// <exception cref="StreamNotFoundException">The cluster has no stream with this name.</exception>
    public Task<StreamUpgrade> PlanUpgradeAsync(string name, CancellationToken cancellationToken = default) =>
        Owner.PlanUpgradeAsync(name, _outputs, cancellationToken);

    private ClusterStreams Owner => _outputs.Select(OwnerOf).FirstOrDefault(owner => owner is not null)
        ?? throw new InvalidOperationException("These events belong to a test. Begin with cluster.Streams.From(...).");

    private static ClusterStreams? OwnerOf(Node node) =>
        node is IEventNode source ? source.Owner : node.Parts.Inputs.Select(OwnerOf).FirstOrDefault(owner => owner is not null);
}
