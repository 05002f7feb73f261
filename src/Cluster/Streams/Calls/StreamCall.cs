namespace Cluster.Streams;

/// <summary>Gives the function of <c>SelectAsync</c> access to the cluster during one call.</summary>
public sealed class StreamCall
{
    private readonly ClusterClient? _cluster;

    internal StreamCall(ClusterClient? cluster, CancellationToken cancellationToken) =>
        (_cluster, CancellationToken) = (cluster, cancellationToken);

    /// <summary>Gets the silo's client, for registers, transactions and the rest of the API.</summary>
    /// <exception cref="InvalidOperationException">The pipeline runs in a <see cref="PipelineTest"/> without a cluster.</exception>
    public ClusterClient Cluster => _cluster ?? throw new InvalidOperationException(
        "This pipeline uses grains, models or other parts of a cluster. Pass the client of a LocalCluster to PipelineTest.Run.");

    /// <summary>Gets the grain factory. The silos must have loaded the grains at startup: uploaded code adds none.</summary>
    /// <inheritdoc cref="Cluster" path="/exception"/>
    public IGrainFactory Grains => Cluster.Grains;

    /// <summary>Gets a token that is canceled when the call times out, or when the stream no longer needs its result.</summary>
    public CancellationToken CancellationToken { get; }
}
