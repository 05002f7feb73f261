namespace Cluster.Silo.Registers.Protocol;

/// <summary>A value proposed under a ballot as the successor of one version.</summary>
/// <param name="Ballot">At most one proposal per ballot and base is ever made.</param>
/// <param name="Base">The version it was computed from. Each version has at most one chosen successor.</param>
/// <param name="Result">The new value; its version is the base's with a higher step.</param>
/// <param name="Guarded">
/// True if the base was cached before the operation began. A replica with a newer version must then reject the proposal, because that
/// version may have completed first. If false, the base came from a quorum during the operation, so newer versions are concurrent.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.Proposal")]
internal sealed record Proposal(
    [property: Id(0)] Ballot Ballot, [property: Id(1)] Carstamp Base, [property: Id(2)] Versioned Result, [property: Id(3)] bool Guarded)
{
    public ProposalMark Mark => new(Ballot, Base);

    public override string ToString() => $"{Base}=>{Result} under {Ballot}{(Guarded ? " guarded" : "")}";
}
