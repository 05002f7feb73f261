namespace Cluster.Transactions.Declared;

/// <summary>The backing store of <see cref="DeclaredStates"/>.</summary>
internal interface IDeclaredAccess
{
    T Read<T>(DeclaredState<T> state);

    void Write<T>(DeclaredState<T> state, T value);
}
