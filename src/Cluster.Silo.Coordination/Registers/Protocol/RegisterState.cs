namespace Cluster.Silo.Registers.Protocol;

/// <summary>A replica's state for one register.</summary>
/// <param name="Current">The newest decided value: written by a plain write, or chosen as a successor.</param>
/// <param name="Promised">Proposals of lower ballots are refused.</param>
/// <param name="Accepted">
/// The last proposal accepted. It counts only while it builds on the current version, see <see cref="Open"/>.
/// </param>
/// <param name="Recent">
/// The last accepted proposals. They outlive their instances, so that a proposer can learn that its own was never accepted.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.RegisterState")]
internal sealed record RegisterState(
    [property: Id(0)] Versioned Current, [property: Id(1)] Ballot Promised, [property: Id(2)] Proposal? Accepted, [property: Id(
        3)] RecentProposals Recent)
{
    public static RegisterState Initial { get; } = new(Versioned.Nothing, Ballot.Zero, null, default);

    /// <summary>
    /// The accepted proposal for the successor of the current version, which may have been chosen; null when there is none.
    /// </summary>
    public Proposal? Open => Accepted is not null && Accepted.Base == Current.Version ? Accepted : null;

    /// <summary>Whether the states are equivalent. A version identifies its value, so the bytes are not compared.</summary>
    public bool IsSameAs(RegisterState other) =>
        (Current.Version, Promised, Open?.Mark, Recent) == (other.Current.Version, other.Promised, other.Open?.Mark, other.Recent);

    /// <summary>
    /// Merges the states of a quorum. Keeps the newest decided value, the highest promise, and the open proposal on that value with the
    /// highest ballot, which is the only one that can have been chosen.
    /// </summary>
    public static RegisterState Merge(IEnumerable<RegisterState> states)
    {
        var merged = Initial;
        foreach (var state in states)
        {
            var isNewer = state.Current.Version > merged.Current.Version;
            var isHigher = state.Current.Version == merged.Current.Version
                && state.Open is { } open
                && (merged.Accepted is null || open.Ballot > merged.Accepted.Ballot);
            merged = new RegisterState(
                isNewer ? state.Current : merged.Current,
                state.Promised > merged.Promised ? state.Promised : merged.Promised,
                isNewer || isHigher ? state.Open : merged.Accepted,
                merged.Recent.With(state.Recent.Last).With(state.Recent.Previous));
        }

        return merged;
    }
}
