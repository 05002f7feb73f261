namespace Cluster.Sagas;

/// <summary>
/// A transaction that first tries all of its branches in parallel, to reserve what they need. If all tries succeed, it confirms all
/// branches; otherwise it cancels them.
/// <code>
/// public sealed class Transfer : TryConfirmCancel&lt;TransferState&gt;
/// {
///     protected override void Define(BranchBuilder&lt;TransferState&gt; branches) => branches
///         .Branch("from", ReserveAsync, TakeAsync, ReleaseAsync)
///         .Branch("to", CheckAsync, GiveAsync, ForgetAsync);
/// }
/// </code>
/// </summary>
/// <remarks>
/// This is a <see cref="Saga"/> with two stages, and has all the guarantees of a saga. Once the last try has succeeded and is stored, every
/// branch is confirmed, however long that takes. Until then, any refusal cancels the transaction. A cancel may arrive before its try, a try
/// after its cancel, and either may arrive twice, so participants need a barrier.
/// </remarks>
/// <typeparam name="TState">The type of the state: a class or record that Orleans can serialize, to at most 32 KiB.</typeparam>
public abstract class TryConfirmCancel<TState> : Saga
    where TState : class
{
    /// <summary>Defines the branches. Called once, when the silo starts.</summary>
    protected abstract void Define(BranchBuilder<TState> branches);

    internal override SagaDefinition Build()
    {
        var builder = new SagaBuilder<TState>(Name, Version);
        builder.Parallel(stage => Define(new BranchBuilder<TState>(stage)));
        return builder.Build();
    }
}
