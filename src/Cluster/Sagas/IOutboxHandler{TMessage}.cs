namespace Cluster.Sagas;

/// <summary>
/// Handles messages of one type that saga steps and transactions send. Register it on the silos with <c>AddOutboxHandler</c>.
/// </summary>
/// <remarks>
/// A message is delivered at least once, and is redelivered until the handler returns without an exception. It takes effect exactly once if
/// the receiver detects duplicates by the key. See <see cref="StepLedger"/> and <see cref="StepBarrier"/>. Each delivery has its own
/// service scope. A handler that takes a scoped or transient service is created in that scope; any other handler is a singleton.
/// </remarks>
/// <typeparam name="TMessage">The type of the messages.</typeparam>
public interface IOutboxHandler<in TMessage>
    where TMessage : class
{
    /// <summary>Handles a message.</summary>
    /// <param name="message">The message.</param>
    /// <param name="key">The key of the message, which is the same for every delivery.</param>
    /// <param name="cancellationToken">Canceled when the call takes longer than 30 s or the silo stops.</param>
    Task HandleAsync(TMessage message, string key, CancellationToken cancellationToken);
}
