using Cluster.Registers.Protocol;

namespace Cluster.Registers.Updating;

/// <summary>One caller's update of a register. Its task gives the version that the update has made.</summary>
/// <param name="change">Computes the new bytes from the register's content. It runs the user's code.</param>
/// <param name="cancellationToken">The caller's token.</param>
internal sealed class QueuedUpdate(Func<RegisterReply, byte[]> change, CancellationToken cancellationToken)
    : TaskCompletionSource<RegisterReply>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    private readonly ExecutionContext? _context = ExecutionContext.Capture();

    public CancellationToken Token => cancellationToken;

    /// <summary>Runs the function with its caller's culture and other ambient values.</summary>
    public byte[] Apply(RegisterReply current)
    {
        if (_context is null)
            return change(current);

        byte[] changed = [];
        ExecutionContext.Run(_context, _ => changed = change(current), null);
        return changed;
    }
}
