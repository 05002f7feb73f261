namespace Cluster.Sagas;

/// <summary>
/// A long-running transaction made of steps, each of which has its own compensation to undo it. Derive from this class, and register the
/// derived class on the silos with <c>AddSaga</c>.
/// <code>
/// public sealed class TripSaga : Saga&lt;Trip&gt;
/// {
///     protected override void Define(SagaBuilder&lt;Trip&gt; saga) => saga
///         .Step("flight", BookFlightAsync, CancelFlightAsync)
///         .Parallel(stage => stage
///             .Step("hotel", BookHotelAsync, CancelHotelAsync)
///             .Step("car", RentCarAsync, ReturnCarAsync))
///         .Pivot("payment", PayAsync)
///         .Step("confirmation", SendConfirmationAsync);
/// }
/// </code>
/// </summary>
/// <remarks>
/// <para>An accepted saga ends completed or compensated, even if silos fail. A saga is not isolated: others see the effects of its steps
/// before it ends.</para>
/// <para>Each step and compensation runs at least once. It takes effect exactly once if it is safe to repeat with the same
/// <see cref="SagaStep.Key"/>. See <see cref="StepLedger"/>, <see cref="StepBarrier"/> and <see cref="StepRegisters"/>.</para>
/// <para>Each attempt has its own service scope. If the constructor takes a scoped or transient service, such as a <c>DbContext</c>, each
/// attempt also gets a new instance. Otherwise one instance serves all sagas of its kind on a silo, concurrently. Keep only the
/// constructor's arguments in fields.</para>
/// <para>Source: Garcia-Molina and Salem, "Sagas", SIGMOD 1987.</para>
/// </remarks>
/// <typeparam name="TState">The type of the state: a class or record that Orleans can serialize, to at most 32 KiB.</typeparam>
public abstract class Saga<TState> : Saga
    where TState : class
{
    /// <summary>Defines the steps. Called once for each instance, and must always define the same steps.</summary>
    protected abstract void Define(SagaBuilder<TState> saga);

    internal override SagaDefinition Build()
    {
        var builder = new SagaBuilder<TState>(Name, Version);
        Define(builder);
        return builder.Build();
    }
}
