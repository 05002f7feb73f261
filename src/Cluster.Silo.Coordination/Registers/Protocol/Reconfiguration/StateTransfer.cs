namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Collects the registers of a quorum of the last active configuration. Every decided value is known to one of them at least, so the merged
/// state contains all that was acknowledged.
/// </summary>
internal sealed class StateTransfer
{
    private readonly Dictionary<string, Source> _sources;

    public StateTransfer(ReplicaConfiguration configuration)
    {
        Configuration = configuration;
        Tally = new SourceTally(configuration.Sources);
        _sources = configuration.Sources.ToDictionary(
            member => member.Name, member => new Source(member.Incarnation), StringComparer.Ordinal);
    }

    public ReplicaConfiguration Configuration { get; }

    public SourceTally Tally { get; }

    /// <summary>See <see cref="FetchRequest.Digests"/>. The joining replica is sealed, so they stay as they are.</summary>
    public ulong[]? Digests { get; init; }

    /// <summary>The version of the joining replica's floor. With another floor, it needs the sources' weaker values, too.</summary>
    public Carstamp OwnFloor { get; init; }

    public bool IsComplete => Configuration.SourceEpoch == 0 || (Tally.IsEnough && !AwaitsSweptSources);

    /// <summary>A sweep needs all sources, not only a quorum.</summary>
    private bool AwaitsSweptSources => IsSweep && !_sources.Values.All(source => source.Complete);

    /// <summary>The next request for each source. The requests are idempotent.</summary>
    public IEnumerable<(string Source, FetchRequest Request)> Outstanding => IsComplete
        ? []
        : _sources.Where(source => IsAsked(source.Value)).Select(source => (source.Key, RequestFor(source.Value)));

    public TransferredShard Merged { get; } = new();

    private bool IsSweep => Configuration.SweepBefore is not null;

    /// <summary>
    /// Whether new members alone can make a quorum. Weaker writes then cannot be left to anti-entropy: a backup or a sweep could come
    /// first, and would miss them.
    /// </summary>
    private bool ReplacesQuorum => Configuration.Members.Except(Configuration.Sources).Count() >= Configuration.Quorum;

    /// <summary>Adds a response. Returns false for a rejection or a duplicate.</summary>
    public bool TryAdd(string name, FetchRequest request, FetchResponse response)
    {
        if (!_sources.TryGetValue(name, out var source) || source.Complete)
            return false;
        if (request != RequestFor(source) || !IsAcceptable(response))
            return false;
        var floor = response.Floor?.Version ?? default;
        var endsStrongValues = response.IsLast && !source.HasGivenStrong;
        var changesFloor = IsSweep || (floor != default && floor != OwnFloor);
        var weakFollow = endsStrongValues && (changesFloor || ReplacesQuorum);
        if (!Tally.Count(name, weakFollow ? response with { IsLast = false } : response))
            return false;

        Merged.Add(response);
        source.Leaf = weakFollow ? 0 : response.Next;
        source.HasGivenStrong |= response.IsLast;
        source.Complete = response.IsLast && !weakFollow;
        return true;
    }

    /// <summary>All members of a sweep must get the same registers: none from a disk that may be older, or that is swept already.</summary>
    private bool IsAcceptable(FetchResponse response) =>
        !IsSweep || (response.Evidence == Evidence.Whole && response.Floor?.Version.Time < Configuration.Origin);

    /// <summary>
    /// After a source sends its weaker values, it bases new weaker writes on the new origin. A strong write of the old epoch would not
    /// supersede those, so a sweep requests weaker values only after all sources are sealed.
    /// </summary>
    private bool IsAsked(Source source)
    {
        if (source.Complete)
            return false;
        return !IsSweep || !source.HasGivenStrong || _sources.Values.All(other => other.HasGivenStrong);
    }

    private FetchRequest RequestFor(Source source) => new(
        Configuration.Epoch,
        Configuration.SourceEpoch,
        source.Incarnation,
        source.Leaf,
        source.HasGivenStrong ? null : Digests,
        !source.HasGivenStrong ? null : IsSweep ? Configuration.Origin : 0,
        source.HasGivenStrong && ReplacesQuorum);

    private sealed class Source(ulong incarnation)
    {
        public ulong Incarnation => incarnation;

        public int Leaf { get; set; }

        public bool HasGivenStrong { get; set; }

        public bool Complete { get; set; }
    }
}
