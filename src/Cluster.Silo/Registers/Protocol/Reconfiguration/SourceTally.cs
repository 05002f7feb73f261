namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Decides when a transfer has heard enough. Every acknowledged write reached a quorum of the sources, so the transfer has it unless
/// all of that quorum are silent or have forgotten it.
/// </summary>
/// <param name="members">The sources.</param>
internal sealed class SourceTally(IReadOnlyList<ReplicaMember> members)
{
    private readonly Dictionary<string, Heard> _sources = members.ToDictionary(m => m.Name, _ => new Heard(), StringComparer.Ordinal);
    private readonly int _quorum = ReplicaConfiguration.QuorumOf(members.Count);
    private bool _hasWaited;

    /// <summary>Whether the sources that gave their last page hold everything that was acknowledged.</summary>
    public bool IsEnough =>
        Given(Recall.Whole) >= _quorum
        || (_hasWaited && Given(Recall.Restarted) is > 0 and var given && given + NeverVoted >= _quorum)
        || (!Silent.Any() && Given(Recall.Lost) > 0 && With(Recall.Lost).Count() < _quorum);

    /// <summary>The sources that have neither given their last page nor said that they have nothing to give.</summary>
    public IEnumerable<string> Silent => With(Recall.Untold);

    /// <summary>
    /// How many sources missed their configuration and show no sign of a loss. They are sealed and acknowledged none of its writes, so
    /// each write is on one of the other sources of any quorum.
    /// </summary>
    private int NeverVoted => _sources.Values.Count(source => source is { IsDone: false, Refusal: Recall.Whole or Recall.Restarted });

    /// <summary>The sources that have answered with this recall.</summary>
    public IEnumerable<string> With(Recall recall) =>
        _sources.Where(source => source.Value.Recall == recall).Select(source => source.Key).Order(StringComparer.Ordinal);

    /// <summary>Counts a source's answer to the request that was outstanding; true if it brings a page.</summary>
    public bool Count(string name, FetchResponse response)
    {
        var source = _sources[name];
        if (response.Answer is FetchAnswer.Page or FetchAnswer.DoubtedPage)
        {
            // A source can be restarted between two pages.
            source.Pages = response.Recall > source.Pages ? response.Recall : source.Pages;
            source.IsDone = response.IsLast;
            return true;
        }

        if (response.Answer == FetchAnswer.Incomplete && response.Recall > source.Refusal)
            source.Refusal = response.Recall;
        return false;
    }

    /// <summary>The silent sources were waited for. From now on a source counts if it was restarted and shows no sign of a loss.</summary>
    /// <param name="givenUp">Silos that the operator has declared gone for good; they count as having lost everything.</param>
    public void StopWaiting(IEnumerable<string> givenUp)
    {
        _hasWaited = true;
        foreach (var name in Silent.Intersect(givenUp, StringComparer.Ordinal).ToList())
            _sources[name].Refusal = Recall.Lost;
    }

    private int Given(Recall atWorst) => _sources.Values.Count(source => source.IsDone && source.Pages <= atWorst);

    private sealed class Heard
    {
        public Recall Pages { get; set; } = Recall.Whole;

        public Recall Refusal { get; set; }

        public bool IsDone { get; set; }

        public Recall Recall => IsDone ? Pages : Refusal;
    }
}
