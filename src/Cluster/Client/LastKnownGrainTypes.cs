using Orleans.Metadata;

namespace Cluster.Client;

/// <summary>
/// Keeps a client's grain types while no silo is active. The last silo to stop sends a manifest without silos, and <c>GetGrain</c> would
/// then throw an <see cref="ArgumentException"/>, which callers take for a permanent error.
/// </summary>
internal sealed class LastKnownGrainTypes(IClusterManifestProvider manifests) : IClusterManifestProvider
{
    private volatile ClusterManifest? _known;

    public ClusterManifest Current
    {
        get
        {
            // A manifest always lists the client itself. It has the lowest version until the client has connected.
            var current = manifests.Current;
            if (current.Silos.Count > 1)
                return ReferenceEquals(current, _known) ? current : _known = current;

            return current.Version == MajorMinorVersion.MinValue
                ? current
                : _known ?? throw new ClusterUnreachableException("No silo is active. Try again when the silos have restarted.");
        }
    }

    public IAsyncEnumerable<ClusterManifest> Updates => manifests.Updates;

    public GrainManifest LocalGrainManifest => manifests.LocalGrainManifest;
}
