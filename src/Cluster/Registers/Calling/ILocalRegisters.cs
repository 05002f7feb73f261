using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>The replicas in a silo's own process, which can serve some operations without a message.</summary>
internal interface ILocalRegisters
{
    /// <summary>Runs an operation, or returns null if the local replicas cannot serve it alone.</summary>
    Task<RegisterReply>? TryExecute(RegisterOp op);
}
