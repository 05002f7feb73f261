namespace Cluster.Silo.Registers.Protocol;

internal sealed partial class RegisterReplica
{
    /// <summary>
    /// Set when the replica starts on a disk that it has used before, which may be an older copy or may have lost its last batch.
    /// The replica does not vote until it has caught up with a later configuration, which ends the doubt.
    /// </summary>
    public Doubt? Doubt { get; set; }

    private Evidence Evidence => Doubt?.Evidence ?? Evidence.Whole;

    private ReplicaEpochs Epochs => Doubt is { } doubt
        ? new ReplicaEpochs(Epoch, Complete: 0, CompleteEpoch, doubt.Evidence == Evidence.Unknown ? 0 : doubt.Through)
        : new ReplicaEpochs(Epoch, CompleteEpoch);
}
