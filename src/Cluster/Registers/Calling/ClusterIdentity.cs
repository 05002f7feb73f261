using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>
/// Identifies the cluster that holds the decision registers. The first caller chooses the ID and stores it in a register next to them, so
/// it is lost if and only if they are. External state that depends on the cluster's decisions carries this ID. Thread-safe.
/// </summary>
internal sealed class ClusterIdentity(ClusterRegisters registers)
{
    private const string Name = DecisionRegisters.Prefix + "identity";
    private Guid? _known;

    /// <exception cref="QuorumUnreachableException">No majority answered in time.</exception>
    public async Task<Guid> GetAsync(CancellationToken cancellationToken)
    {
        while (_known is null)
        {
            var chosen = Guid.NewGuid();
            var op = registers.WriteOp(Name, RegisterDurability.Durable, chosen.ToByteArray(), null, null) with
            {
                Kind = RegisterOpKind.CompareAndSet,
                Expected = RegisterVersion.None,
            };
            var reply = await registers.ExecuteAsync(op, cancellationToken).ConfigureAwait(false);
            _known = reply.Kind switch
            {
                RegisterReplyKind.Done => chosen,
                RegisterReplyKind.Mismatch => new Guid(reply.Value!),

                // The outcome is unknown. The next attempt finds the stored ID, if any.
                RegisterReplyKind.Unknown => null,
                _ => throw new QuorumUnreachableException(
                    "The cluster's identity can't be read: no majority of its register's replicas answered in time.",
                    mayHaveTakenEffect: false),
            };
        }

        return _known.Value;
    }
}
