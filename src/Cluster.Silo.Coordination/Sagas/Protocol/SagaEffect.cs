namespace Cluster.Silo.Sagas.Protocol;

/// <summary>An action that the driver asks its host to execute.</summary>
internal abstract record SagaEffect
{
    /// <summary>
    /// Compare-and-set the record against the last version read or written. Then call <see cref="SagaDriver.Saved"/>, or
    /// <see cref="SagaDriver.Fenced"/> if another driver has written. If the outcome is unknown, retry the same write: it has succeeded if
    /// the stored record has its stamp.
    /// </summary>
    public sealed record Save(SagaRecord Record) : SagaEffect;

    /// <summary>
    /// Attempt a step, with retries, until it ends or is withdrawn. Then call <see cref="SagaDriver.Succeeded"/>,
    /// <see cref="SagaDriver.Refused"/> or <see cref="SagaDriver.GaveUp"/>.
    /// </summary>
    /// <param name="Step">The step.</param>
    /// <param name="IsInherited">Whether an earlier driver may have attempted the step, with an unknown outcome.</param>
    public sealed record Run(int Step, bool IsInherited) : SagaEffect;

    /// <summary>Attempt a compensation, with retries, until it succeeds or is withdrawn.</summary>
    public sealed record Compensate(int Step) : SagaEffect;

    /// <summary>Cancel the running attempt and start no other. Report the outcome once no attempt is running.</summary>
    public sealed record Withdraw(int Step) : SagaEffect;

    /// <summary>Skip the delay before the next attempt.</summary>
    public sealed record RetryNow(int Step) : SagaEffect;

    /// <summary>Deliver a message, retrying until it is accepted. Then call <see cref="SagaDriver.Delivered"/>.</summary>
    public sealed record Deliver(OutboxMessage Message) : SagaEffect;

    /// <summary>The durable record is final and its outbox is empty.</summary>
    public sealed record Settle : SagaEffect;
}
