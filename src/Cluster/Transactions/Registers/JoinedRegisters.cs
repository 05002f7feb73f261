using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Transactions.Running;

namespace Cluster.Transactions.Registers;

/// <summary>Runs the operations of a register's own methods in the caller's transaction, or refuses them.</summary>
internal static class JoinedRegisters
{
    /// <summary>Whether the caller is in a transaction, which a write would join or be refused by.</summary>
    public static bool MayJoin => IsInOurs || OrleansTransactions.IsActive;

    private static bool IsInOurs => TransactionScope.Current is not null || Enumerations.Transaction is not null;

    /// <summary>Starts an operation in the caller's transaction. Returns null if the operation belongs to none.</summary>
    /// <exception cref="InvalidOperationException">The operation can neither join the transaction nor stay outside.</exception>
    public static Task<RegisterReply>? TryJoin(ClusterRegisters registers, RegisterOp op, CancellationToken cancellationToken)
    {
        var mayEscape = op.IsRead ? IsInOurs : MayJoin;
        if (!mayEscape || ReservedNames.Has(op.Name))
            return null;

        // A transaction cannot have written such a register, or the caller has asked for a value that may be stale.
        var limit = FindLimit(op);
        if ((limit is not null && op.IsRead) || TransactionScope.FindActive() is not { } scope)
            return null;

        if ((limit ?? FindLimit(registers, scope)) is var (cause, remedy))
            throw AmbientTransaction.Refusal($"A {(op.IsRead ? "read" : "change")} of register '{op.Name}'", scope, cause, remedy);

        return !op.IsRead && scope.Context.IsReadOnly
            ? throw AmbientTransaction.Refusal($"A change of register '{op.Name}'", scope, "the transaction only reads", "Use RunAsync")
            : ExecuteAsync(scope, op, cancellationToken);
    }

    private static (string Cause, string Remedy)? FindLimit(RegisterOp op) => op switch
    {
        { Convergent: not null } => ("counters, sets, maps and multi-value registers merge their changes", "Use a Register<T>"),
        { Durability: not RegisterDurability.Durable } => ("it is kept in memory", "Use a durable register"),
        { Level: not ConsistencyKind.Strong } => ("only strong writes can be undone", "Leave out the consistency level"),
        _ => null,
    };

    private static (string Cause, string Remedy)? FindLimit(ClusterRegisters registers, TransactionScope scope) => scope.NonGrain switch
    {
        null => ("registers take part where the transaction was begun, not in a grain that it calls",
            "Use the register there and pass its value, or keep the value in a transactional state"),
        { } root when root.Client != registers => ("it belongs to another ClusterClient, which may be connected to another cluster",
            "Get it from the client that runs the transaction"),
        _ => null,
    };

    private static async Task<RegisterReply> ExecuteAsync(TransactionScope scope, RegisterOp op, CancellationToken cancellationToken)
    {
        var reply = await scope.NonGrain!.Registers.ExecuteAsync(op, cancellationToken).ConfigureAwait(false);
        if (!op.IsRead && reply.Kind == RegisterReplyKind.Done)
            NestedRun.Wrote(scope);
        return reply;
    }
}
