using Orleans.Runtime;

namespace Cluster.Transactions.Calling;

/// <summary>Gives packages that do not reference the silo library access to a grain's participant.</summary>
internal interface IGrainParticipants
{
    /// <summary>Gets or creates the participant of an activation. Call this while the grain is being constructed.</summary>
    IParticipantItems Of(IGrainContext grain);
}
