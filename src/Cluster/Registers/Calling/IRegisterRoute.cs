using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>The route to one silo, with its failure handling.</summary>
internal interface IRegisterRoute
{
    /// <summary>Sends operations.</summary>
    /// <param name="ops">The operations.</param>
    /// <param name="left">The time until the earliest of their deadlines.</param>
    Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, TimeSpan left);

    /// <summary>Polls for the outcomes of operations.</summary>
    /// <inheritdoc cref="ExecuteAsync"/>
    Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops, TimeSpan left);

    /// <summary>Identifies the silo at the other end, if known. Changes when another silo or a restarted one replaces it.</summary>
    object? Destination { get; }

    /// <summary>The current time on the clock that deadlines use.</summary>
    TimeSpan Now { get; }

    /// <summary>Called for every response.</summary>
    /// <param name="ops">The operations that were sent. Empty for a poll.</param>
    /// <param name="reply">The response.</param>
    void OnResponse(IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply);

    /// <summary>Takes over an operation whose message got no response. The silo may still have received it.</summary>
    void OnNoResponse(RegisterCall call, Exception failure);

    /// <summary>Called when a polled silo has no record of the operation.</summary>
    void OnUnknownOperation(RegisterCall call);

    /// <summary>Called for a pending operation. Returns true if the route has taken it over from the sender.</summary>
    bool TryLeave(RegisterCall call) => false;
}
