using Cluster.Transactions.Running;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Calling;

/// <summary>A grain call of a transaction that a client sends over a link. The answer is the serialized response.</summary>
/// <param name="Target">The grain.</param>
/// <param name="Interface">The interface of the caller's reference.</param>
/// <param name="Request">The method and its arguments.</param>
/// <param name="Options">The call's <see cref="Orleans.CodeGeneration.InvokeMethodOptions"/>.</param>
/// <param name="Timeout">How long the caller waits.</param>
/// <param name="Transaction">The transaction.</param>
/// <param name="Context">The rest of the request context, or null if there is none.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.DirectCall")]
internal sealed record DirectCall(
    [property: Id(0)] GrainId Target,
    [property: Id(1)] GrainInterfaceType Interface,
    [property: Id(2)] IInvokable Request,
    [property: Id(3)] int Options,
    [property: Id(4)] TimeSpan Timeout,
    [property: Id(5)] TransactionContext Transaction,
    [property: Id(6)] Dictionary<string, object>? Context)
{
    /// <summary>A larger request takes the gateway, so that it does not delay the link's other messages.</summary>
    public const int MaxRequestBytes = 64 << 10;

    /// <summary>For a larger response the answer is empty, and the call counts as lost.</summary>
    public const int MaxResponseBytes = 4 << 20;
}
