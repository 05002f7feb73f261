using System.Runtime.CompilerServices;

namespace Cluster.Transactions;

/// <summary>
/// A named, transactional state of a grain. Reads and writes belong to the transaction in which the grain was called. Writes are invisible
/// to others until it commits, and values that it read do not change until then. The committed value is replicated, and survives even a
/// simultaneous crash of all silos.
/// </summary>
/// <remarks>
/// <para>A grain can have several states, each up to <see cref="ClusterTransactions.MaxStateBytes"/> when serialized. They are stored in
/// one record that is written as a whole, so every write is as large as all of the grain's states together.</para>
/// <para>The grain must be <c>[Reentrant]</c>, because the transaction that holds a lock must be able to call the grain while another call
/// waits for that lock. Unlike fields, states are safe under reentrancy.</para>
/// <para>All methods throw <see cref="InvalidOperationException"/> outside a transaction, and <see cref="TransactionAbortedException"/> if
/// the transaction has lost its locks in this grain. Let the latter propagate, so that the transaction is retried.</para>
/// </remarks>
/// <typeparam name="T">
/// The type of the state. Orleans must be able to serialize it. A state that was never written is <c>new T()</c> if the type has a public
/// parameterless constructor, and <c>default(T)</c> otherwise.
/// </typeparam>
/// <example><code>
/// [Reentrant]
/// public sealed class AccountGrain([TransactionalState("balance")] ITransactionalState&lt;long&gt; balance) : Grain, IAccountGrain
/// {
///     public Task DepositAsync(long amount) => balance.UpdateAsync(now => now + amount);
///     public Task&lt;long&gt; BalanceAsync() => balance.ReadAsync();
/// }
/// </code></example>
public interface ITransactionalState<T>
{
    /// <summary>
    /// Returns a private copy of the value. Takes a shared lock, except in a lock-free transaction of
    /// <see cref="ClusterTransactions.ReadAsync"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The call is not in a transaction.</exception>
    /// <exception cref="TransactionAbortedException">The transaction has already ended in this grain.</exception>
    Task<T> ReadAsync();

    /// <summary>
    /// Reads the value under an exclusive lock, in preparation for a write. When two transactions read this way and then write, neither is
    /// aborted by a lock upgrade.
    /// </summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    Task<T> ReadForUpdateAsync();

    /// <summary>Writes the value under an exclusive lock.</summary>
    /// <exception cref="ArgumentException">The value is larger than <see cref="ClusterTransactions.MaxStateBytes"/> bytes.</exception>
    /// <exception cref="Cluster.Registers.RegisterTypeException">
    /// The write would erase a member that only another build of <typeparamref name="T"/> has. See <see cref="RemovedMembersAttribute"/>.
    /// </exception>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    Task WriteAsync(T value);

    /// <summary>
    /// Removes the value under an exclusive lock, as if it had never been written. Once all states of a grain are cleared, its record is
    /// deleted when the grain deactivates.
    /// </summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    Task ClearAsync() => throw new NotSupportedException($"{GetType()} does not implement {nameof(ClearAsync)}.");

    /// <summary>Reads the value, computes a new one and writes it, under an exclusive lock.</summary>
    /// <param name="change">Computes the new value from the current one.</param>
    /// <returns>The new value.</returns>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    [OverloadResolutionPriority(1)] // A lambda that only throws, or returns null, fits the asynchronous overloads too.
    Task<T> UpdateAsync(Func<T, T> change);

    /// <inheritdoc cref="UpdateAsync(Func{T, T})"/>
    /// <remarks>Throws <see cref="InvalidOperationException"/> if the transaction changes the state while the function runs.</remarks>
    async Task<T> UpdateAsync(Func<T, Task<T>> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        var value = await change(await ReadForUpdateAsync().ConfigureAwait(true)).ConfigureAwait(true);
        await WriteAsync(value).ConfigureAwait(true);
        return value;
    }

    /// <summary>Reads the value, modifies it in place and writes it, under an exclusive lock.</summary>
    /// <exception cref="ArgumentException">
    /// The change would be lost, because the value is a struct or is immutable, or because the function assigns to its parameter. Return
    /// the new value instead.
    /// </exception>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    Task UpdateAsync(Action<T> change);

    /// <inheritdoc cref="UpdateAsync(Action{T})"/>
    async Task UpdateAsync(Func<T, Task> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        var value = await ReadForUpdateAsync().ConfigureAwait(true);
        await change(value).ConfigureAwait(true);
        await WriteAsync(value).ConfigureAwait(true);
    }
}
