namespace Cluster.Transactions;

/// <summary>
/// A transaction that declares its states in advance and is a function of their values. A silo orders it with other declared transactions
/// and runs them as one batch. Orleans must be able to serialize the implementing type, and the silos must have it. See
/// <see cref="ClusterTransactions.RunDeclaredAsync{TResult}(IDeclaredTransaction{TResult}, TransactionOptions?, CancellationToken)"/>.
/// </summary>
/// <typeparam name="TResult">
/// The type of the result, whose serialized size is limited to <see cref="ClusterTransactions.MaxDeclaredResultBytes"/> bytes.
/// </typeparam>
/// <example><code>
/// [GenerateSerializer, Immutable]
/// public sealed record Transfer([property: Id(0)] IAccountGrain From, [property: Id(1)] IAccountGrain To, [property: Id(2)] long Amount)
///     : IDeclaredTransaction&lt;long&gt;
/// {
///     private DeclaredState&lt;long&gt; Source => DeclaredState.Of&lt;long&gt;(From, "balance");
///
///     private DeclaredState&lt;long&gt; Target => DeclaredState.Of&lt;long&gt;(To, "balance");
///
///     public IEnumerable&lt;DeclaredState&gt; States => [Source, Target];
///
///     public long Run(DeclaredStates states)
///     {
///         var left = states.Update(Source, balance => balance - Amount);
///         if (left &lt; 0)
///             throw new InvalidOperationException("Insufficient funds.");
///         states.Update(Target, balance => balance + Amount);
///         return left;
///     }
/// }
/// </code></example>
public interface IDeclaredTransaction<out TResult>
{
    /// <summary>
    /// Gets all states that the transaction reads or writes, at most <see cref="ClusterTransactions.MaxDeclaredStates"/>. Must return the
    /// same states every time.
    /// </summary>
    IEnumerable<DeclaredState> States { get; }

    /// <summary>
    /// Reads and writes the declared states. If this method throws, its writes are undone and the caller gets the exception.
    /// </summary>
    /// <remarks>
    /// The method runs on a silo while the rest of its batch waits. It must be short and only compute, without grain calls or waiting. It
    /// may run several times, and only one run counts, so it must have no side effects.
    /// </remarks>
    /// <param name="states">The values of the states at this transaction's position in the serial order.</param>
    TResult Run(DeclaredStates states);
}
