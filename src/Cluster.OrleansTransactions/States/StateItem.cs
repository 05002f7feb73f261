using Cluster.Registers.Typing;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Orleans.Serialization;

namespace Cluster.OrleansTransactions;

/// <summary>The item of a grain's participant that holds a state, in the same form as a state of Cluster's own API.</summary>
internal sealed record StateItem<T>(IParticipantItems Items, string Name, Serializer Serializer)
    where T : class, new()
{
    public T Decode(byte[]? bytes) => bytes is null ? new T() : TypedValue.Read<T>(Serializer, bytes);

    /// <exception cref="ArgumentException">The value is too large.</exception>
    public byte[] Encode(T value) => ClusterTransactions.CheckSize(TypedValue.Write(Serializer, value), Name);
}
