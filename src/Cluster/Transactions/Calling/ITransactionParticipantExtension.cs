using Orleans.Concurrency;
using Orleans.Runtime;

namespace Cluster.Transactions.Calling;

/// <summary>Reaches a participant grain whose silo is unknown, and activates it if necessary.</summary>
[Alias("Cluster.Transactions.ITransactionParticipantExtension")]
internal interface ITransactionParticipantExtension : IGrainExtension
{
    /// <summary>Delivers requests. If the message is lost, the sender retries.</summary>
    [Alias("Deliver"), OneWay, AlwaysInterleave]
    Task DeliverAsync(string route, ParticipantCall[] calls);

    /// <summary>Makes the participant start resolving the prepared transactions in its record, if it has not already.</summary>
    [Alias("Wake"), OneWay, AlwaysInterleave]
    Task WakeAsync();

    /// <summary>Returns immediately if the activation still accepts calls.</summary>
    [Alias("Ping"), AlwaysInterleave, ResponseTimeout("00:00:01")]
    Task PingAsync();
}
