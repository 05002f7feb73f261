using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>Writes, reads and removes transaction decisions. Thread-safe.</summary>
internal sealed class RegisterDecisions(ClusterRegisters registers)
{
    /// <summary>
    /// Records a decision unless one exists, and returns the decision in force: true for commit. Returns null if the result was not learned
    /// in time, and the caller must then retry.
    /// </summary>
    public async Task<bool?> DecideAsync(RegisterPromise promise, bool isCommitted, CancellationToken cancellationToken)
    {
        var op = registers.PromiseOp(promise.DecisionRegister, RegisterOpKind.Decide, promise) with { IsCommitted = isCommitted };
        var reply = await registers.ExecuteAsync(op, cancellationToken).ConfigureAwait(false);
        return reply.Kind == RegisterReplyKind.Done ? DecisionRegisters.Find(reply.Value, promise) : null;
    }

    public async Task<DecisionReading> ReadAsync(RegisterPromise promise, CancellationToken cancellationToken)
    {
        var reply = await registers.ExecuteAsync(
            registers.ReadOp(promise.DecisionRegister, RegisterDurability.Durable, null), cancellationToken).ConfigureAwait(false);
        return reply.Kind == RegisterReplyKind.Done
            ? new DecisionReading(true, DecisionRegisters.Find(reply.Value, promise))
            : new DecisionReading(false, null);
    }

    /// <summary>
    /// Removes a decision. Only the coordinator may call this, once no participant needs the decision. A promise that was still pending
    /// would appear undecided and be aborted.
    /// </summary>
    public Task ForgetAsync(RegisterPromise promise, CancellationToken cancellationToken) =>
        registers.ExecuteAsync(registers.PromiseOp(promise.DecisionRegister, RegisterOpKind.Forget, promise), cancellationToken);
}
