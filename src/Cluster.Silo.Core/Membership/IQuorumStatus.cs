namespace Cluster.Silo.Membership;

/// <summary>Reports whether this silo can serve operations that need a quorum.</summary>
internal interface IQuorumStatus
{
    /// <summary>The cause and the remedy of a lasting loss of quorum; null while there is none.</summary>
    string? Problem { get; }
}
