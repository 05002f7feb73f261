using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>The way to one silo, and what to do when it is closed.</summary>
internal interface IRegisterRoute
{
    /// <summary>Sends operations.</summary>
    /// <param name="ops">The operations.</param>
    /// <param name="left">How much time the first of them has left whose time is over.</param>
    Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, TimeSpan left);

    /// <summary>Asks what became of operations.</summary>
    /// <inheritdoc cref="ExecuteAsync"/>
    Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops, TimeSpan left);

    /// <summary>
    /// Who is at the other end, as far as is known: not equal to who was there before another silo, or a restarted one, took its place.
    /// </summary>
    object? Destination { get; }

    /// <summary>The clock of deadlines.</summary>
    TimeSpan Now { get; }

    /// <summary>Told of every answer.</summary>
    /// <param name="ops">The operations that were sent; none when it was asked what became of them.</param>
    /// <param name="reply">The answer.</param>
    void Heard(IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply);

    /// <summary>
    /// A message with this operation got no answer. It is no longer the sender's, which may have been heard all the same.
    /// </summary>
    void Lost(RegisterCall call, Exception failure);

    /// <summary>The silo was asked what became of the operation, and does not know it.</summary>
    void Forgotten(RegisterCall call);

    /// <summary>The operation is still under way. Returns true if the route has taken it from the sender.</summary>
    bool TryLeave(RegisterCall call) => false;
}
