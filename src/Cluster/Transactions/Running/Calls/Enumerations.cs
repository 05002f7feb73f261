using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Running;

/// <summary>
/// Marks the code of a grain method that returns <see cref="IAsyncEnumerable{T}"/> to a caller in a transaction, and all that it calls.
/// Orleans runs such a method ahead of the caller and between calls, so it cannot join. It may do anything but transactional work.
/// </summary>
internal static class Enumerations
{
    /// <summary>The key of Orleans' request context.</summary>
    public const string Key = "cluster.transaction.enumeration";

    private static readonly AsyncLocal<string?> Ambient = new();

    /// <summary>The name of the transaction that enumerates the current code's results, or null.</summary>
    public static string? Transaction
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    public static bool Includes(IInvokable request) => request.GetInterfaceType() == typeof(IAsyncEnumerableGrainExtension);

    public static void ThrowIfInside()
    {
        if (Transaction is { } name)
        {
            throw new InvalidOperationException(
                $"A grain method that returns IAsyncEnumerable can't take part in its caller's transaction {name}, so its changes would "
                + "survive an abort. Return a Task of a list instead, or enumerate it outside the transaction. To run its work "
                + "independently of the transaction, put that in 'using (ClusterTransaction.Suppress())'.");
        }
    }
}
