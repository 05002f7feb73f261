using Cluster.Transactions.Declared;

namespace Cluster.Transactions;

/// <summary>
/// Provides access to a declared transaction's states while it runs. Not thread-safe, and not valid after the transaction returns.
/// </summary>
public sealed class DeclaredStates
{
    private readonly IDeclaredAccess _access;

    internal DeclaredStates(IDeclaredAccess access) => _access = access;

    /// <summary>
    /// Returns a private copy of the state's value, as written by this transaction or an earlier one. A state that was never written has
    /// the initial value described in <see cref="ITransactionalState{T}"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The state is not declared.</exception>
    public T Read<T>(DeclaredState<T> state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return _access.Read(state);
    }

    /// <summary>Writes a state. The value is not visible outside the transaction until it commits.</summary>
    /// <exception cref="InvalidOperationException">The state is not declared.</exception>
    /// <exception cref="ArgumentException">The value is larger than <see cref="ClusterTransactions.MaxStateBytes"/> bytes.</exception>
    public void Write<T>(DeclaredState<T> state, T value)
    {
        ArgumentNullException.ThrowIfNull(state);
        _access.Write(state, value);
    }

    /// <summary>Reads a state, computes a new value and writes it.</summary>
    /// <param name="state">The state to update.</param>
    /// <param name="change">Computes the new value from the current one.</param>
    /// <returns>The new value.</returns>
    /// <inheritdoc cref="Write" path="/exception"/>
    public T Update<T>(DeclaredState<T> state, Func<T, T> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        var value = change(Read(state));
        Write(state, value);
        return value;
    }
}
