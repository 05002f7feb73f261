using Orleans.Runtime;

namespace Cluster.Transactions;

/// <summary>Identifies a grain's transactional state: the one that its constructor takes as <c>[TransactionalState(name)]</c>.</summary>
public abstract record DeclaredState
{
    private protected DeclaredState(GrainId grain, string name) => (Grain, Name) = (grain, name);

    /// <summary>Gets the ID of the grain.</summary>
    public GrainId Grain { get; }

    /// <summary>Gets the name of the state within the grain.</summary>
    public string Name { get; }

    /// <summary>Creates a reference to a grain's state.</summary>
    /// <param name="grain">The grain, which does not have to be active.</param>
    /// <param name="name">The name of the state within the grain.</param>
    /// <typeparam name="T">
    /// The type of the state, which must match the grain's <see cref="ITransactionalState{T}"/>. A mismatch is not detected until the
    /// written value is read.
    /// </typeparam>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static DeclaredState<T> Of<T>(IAddressable grain, string name)
    {
        ArgumentNullException.ThrowIfNull(grain);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new DeclaredState<T>(grain.GetGrainId(), name);
    }
}

/// <summary>A typed <see cref="DeclaredState"/>.</summary>
/// <typeparam name="T">The type argument of the grain's <see cref="ITransactionalState{T}"/>.</typeparam>
public sealed record DeclaredState<T> : DeclaredState
{
    internal DeclaredState(GrainId grain, string name) : base(grain, name)
    {
    }
}
