namespace Cluster.Sagas;

/// <summary>
/// Handles the messages that saga steps and transactions send, if they are of one type or derive from it. Register it on the silos with
/// <c>AddOutboxHandler</c>, or as a service of this interface. A message can have several handlers.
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
    /// <param name="cancellationToken">Canceled when the call exceeds <c>Cluster:Sagas:HandlerTimeout</c> or the silo stops.</param>
    Task HandleAsync(TMessage message, string key, CancellationToken cancellationToken);
}
