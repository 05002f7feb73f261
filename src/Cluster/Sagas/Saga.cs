namespace Cluster.Sagas;

/// <summary>The base class of all sagas. Derive from <see cref="Saga{TState}"/> or <see cref="TryConfirmCancel{TState}"/>.</summary>
public abstract class Saga
{
    private protected Saga()
    {
    }

    /// <summary>
    /// Gets the name by which the saga is started: 1 to 64 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>. The default is the name of the
    /// class.
    /// </summary>
    public virtual string Name => GetType().Name;

    /// <summary>
    /// Gets the version of the saga's steps. The default is 1. A saga keeps the version that it was started with. Change the version
    /// whenever you change the steps, and keep the old class registered until its last saga has ended.
    /// </summary>
    public virtual int Version => 1;

    internal abstract SagaDefinition Build();
}
