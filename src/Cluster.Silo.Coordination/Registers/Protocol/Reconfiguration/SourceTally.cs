namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Decides when a transfer has read enough sources. Every acknowledged write reached a quorum of them, so the transfer has the write unless
/// every member of that quorum is unreachable or has lost it.
/// </summary>
/// <param name="members">The sources.</param>
internal sealed class SourceTally(IReadOnlyList<ReplicaMember> members)
{
    private readonly Dictionary<string, SourceProgress> _sources =
        members.ToDictionary(m => m.Name, _ => new SourceProgress(), StringComparer.Ordinal);
    private readonly int _quorum = ReplicaConfiguration.QuorumOf(members.Count);
    private bool _hasWaited;

    /// <summary>Whether the sources that sent their last page hold every acknowledged write.</summary>
    public bool IsEnough => CountCompleted(Evidence.Whole) >= _quorum || HasQuorumWithRestarted || HasAllDespiteLosses;

    private bool HasQuorumWithRestarted =>
        _hasWaited && CountCompleted(Evidence.Restarted) is > 0 and var given && given + NeverVoted >= _quorum;

    /// <summary>Whether every source has answered, and fewer than a quorum have lost their data.</summary>
    private bool HasAllDespiteLosses => !Silent.Any() && CountCompleted(Evidence.Lost) > 0 && With(Evidence.Lost).Count() < _quorum;

    /// <summary>The sources that have neither sent their last page nor reported that they have no data.</summary>
    public IEnumerable<string> Silent => With(Evidence.Unknown);

    /// <summary>
    /// How many sources missed their configuration and show no sign of a loss. They are sealed and acknowledged none of its writes, so
    /// each write is on one of the other sources of any quorum.
    /// </summary>
    private int NeverVoted => _sources.Values.Count(source => source is { IsDone: false, Refusal: Evidence.Whole or Evidence.Restarted });

    /// <summary>The sources that have answered with this evidence.</summary>
    public IEnumerable<string> With(Evidence evidence) =>
        _sources.Where(source => source.Value.Evidence == evidence).Select(source => source.Key).Order(StringComparer.Ordinal);

    /// <summary>Records a source's response to the outstanding request. Returns true if it contains a page.</summary>
    public bool Count(string name, FetchResponse response)
    {
        var source = _sources[name];
        if (response.Answer == FetchAnswer.Page)
        {
            // A source can be restarted between two pages.
            source.Pages = response.Evidence > source.Pages ? response.Evidence : source.Pages;
            source.IsDone = response.IsLast;
            return true;
        }

        if (response.Answer == FetchAnswer.Incomplete && response.Evidence > source.Refusal)
            source.Refusal = response.Evidence;
        return false;
    }

    /// <summary>Ends the wait for unresponsive sources. From now on, a restarted source counts if it shows no data loss.</summary>
    /// <param name="givenUp">Silos that the operator declared permanently lost. They count as having lost all data.</param>
    public void StopWaiting(IEnumerable<string> givenUp)
    {
        _hasWaited = true;
        foreach (var name in Silent.Intersect(givenUp, StringComparer.Ordinal).ToList())
            _sources[name].Refusal = Evidence.Lost;
    }

    private int CountCompleted(Evidence atWorst) => _sources.Values.Count(source => source.IsDone && source.Pages <= atWorst);

    private sealed class SourceProgress
    {
        public Evidence Pages { get; set; } = Evidence.Whole;

        public Evidence Refusal { get; set; }

        public bool IsDone { get; set; }

        public Evidence Evidence => IsDone ? Pages : Refusal;
    }
}
