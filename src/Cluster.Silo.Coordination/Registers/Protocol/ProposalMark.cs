namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Identifies a proposal. A replica accepts proposals in ascending order, because its promised ballot and its version only increase.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ProposalMark")]
internal readonly record struct ProposalMark([property: Id(0)] Ballot Ballot, [property: Id(1)] Carstamp Base) : IComparable<ProposalMark>
{
    public int CompareTo(ProposalMark other) => Ballot == other.Ballot ? Base.CompareTo(other.Base) : Ballot.CompareTo(other.Ballot);

    public static bool operator <(ProposalMark left, ProposalMark right) => left.CompareTo(right) < 0;

    public static bool operator >(ProposalMark left, ProposalMark right) => left.CompareTo(right) > 0;

    public static bool operator <=(ProposalMark left, ProposalMark right) => left.CompareTo(right) <= 0;

    public static bool operator >=(ProposalMark left, ProposalMark right) => left.CompareTo(right) >= 0;
}
