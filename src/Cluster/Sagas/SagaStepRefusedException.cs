namespace Cluster.Sagas;

/// <summary>
/// Thrown by a step to report that this attempt had no effect and never will, and that a retry is pointless. None of the attempt's requests
/// may still be in flight. Any other exception means that the step may have happened: it is retried, and is compensated if it runs out of
/// attempts.
/// </summary>
[GenerateSerializer, Alias("Cluster.Sagas.SagaStepRefusedException")]
public sealed class SagaStepRefusedException : ClusterException
{
    /// <summary>Initializes the exception with a reason, which the saga stores.</summary>
    /// <param name="message">The reason for the refusal, written for people.</param>
    /// <param name="innerException">The exception that caused the refusal.</param>
    /// <param name="isClosed">Whether no other attempt of the step can take effect. See <see cref="IsClosed"/>.</param>
    public SagaStepRefusedException(string message, Exception? innerException = null, bool isClosed = false)
        : base(message, innerException) => IsClosed = isClosed;

    /// <summary>
    /// Gets whether the participant's barrier found that the step has not happened and closed it, so that no other attempt can take effect.
    /// A barrier closes a step when it returns <see cref="LedgerVerdict.NothingToUndo"/> for <see cref="SagaOperation.Compensate"/>.
    /// </summary>
    /// <remarks>
    /// The saga trusts a closed refusal even if earlier attempts have unknown outcomes. Without it, a pivot that is refused after such an
    /// attempt is stuck. <see cref="StepRegisters.ApplyAsync"/> closes every step that it refuses.
    /// </remarks>
    [Id(0)]
    public bool IsClosed { get; }

    /// <summary>
    /// Whether the attempt had already taken effect through <see cref="StepRegisters.ApplyAsync"/>. If so, the step is compensated despite
    /// the refusal.
    /// </summary>
    [field: NonSerialized]
    internal bool HasTakenEffect { get; set; }
}
