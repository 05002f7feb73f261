namespace Cluster.Silo.Transactions.Protocol;

/// <summary>Identifies one version of a participant's record. Every write has a unique stamp.</summary>
/// <param name="Epoch">Increases with each activation.</param>
/// <param name="Owner">The activation's ID, by which it recognizes its own takeover after a lost response.</param>
/// <param name="Write">Counts the writes of the activation.</param>
internal readonly record struct RecordStamp(long Epoch, long Owner, long Write)
{
    public override string ToString() => $"{Epoch}.{Write}";
}
