using System.Text;
using Cluster.Registers.Typing;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Declared;
using Orleans.Serialization;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>Adapts a user's declared transaction for the sequencer.</summary>
internal sealed class DeclaredProcedure : DeclaredTransaction
{
    private readonly DeclaredCode _code;
    private readonly Serializer _serializer;

    /// <exception cref="InvalidOperationException">The transaction declares no states, or too many.</exception>
    public DeclaredProcedure(DeclaredCode code, Serializer serializer)
    {
        (_code, _serializer) = (code, serializer);
        Items = [.. code.States.Select(ItemOf).Distinct()];
        if (Items.Count is 0 or > ClusterTransactions.MaxDeclaredStates)
        {
            throw new InvalidOperationException(
                $"A declared transaction must name 1 to {ClusterTransactions.MaxDeclaredStates} states; this one names {Items.Count}.");
        }
    }

    public override IReadOnlyCollection<DeclaredItem> Items { get; }

    public override byte[]? Run(DeclaredItems state) => _code.Run(new DeclaredStates(new Access(state, _serializer)), _serializer);

    /// <summary>Serializes the exception, or only its type name and message if it is too large or not serializable.</summary>
    public override byte[]? Describe(Exception failure)
    {
        try
        {
            var bytes = _serializer.SerializeToArray(failure);
            if (bytes.Length <= ClusterTransactions.MaxDeclaredResultBytes)
                return bytes;
        }
#pragma warning disable CA1031 // The caller must get an error even if the exception cannot be serialized.
        catch (Exception)
#pragma warning restore CA1031
        {
        }

        var message = $"{failure.GetType()}: {failure.Message}";
        return _serializer.SerializeToArray<Exception>(new InvalidOperationException(message[..Math.Min(message.Length, 1000)]));
    }

    /// <summary>Encodes the error message for a transaction that cannot run.</summary>
    public static byte[] Text(string why) => Encoding.UTF8.GetBytes(why[..Math.Min(why.Length, 4000)]);

    private static DeclaredItem ItemOf(Cluster.Transactions.DeclaredState state) => new(state.Grain.ToString(), state.Name);

    private sealed class Access(DeclaredItems state, Serializer serializer) : IDeclaredAccess
    {
        public T Read<T>(DeclaredState<T> named) =>
            state.Read(ItemOf(named)) is { } bytes ? TypedValue.Read<T>(serializer, bytes) : TransactionalState<T>.Initial();

        public void Write<T>(DeclaredState<T> named, T value)
        {
            var (item, bytes) = (ItemOf(named), ClusterTransactions.CheckSize(TypedValue.Write(serializer, value), named.Name));
            if (value is not null)
                TypedValue.CheckUpdate<T>(serializer, state.Read(item), named.Name);
            state.Write(item, bytes);
        }
    }
}
