using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Delivers one message to each of its handlers, on whichever silo has it. Attempts must not overlap.</summary>
internal sealed class MessageDelivery(byte[] content, string key, SagaServices services) : IDisposable
{
    /// <summary>The handlers that have accepted the message, and are not called again.</summary>
    private readonly HashSet<string> _done = new(StringComparer.Ordinal);
    private bool _isFailing;

    /// <exception cref="ClusterException">The message has no handler, or one has failed. The text names the message's type.</exception>
    public async Task AttemptAsync(CancellationToken cancellationToken)
    {
        try
        {
            await DeliverAsync(cancellationToken);
        }
        catch when (!_isFailing)
        {
            _isFailing = true;
            services.Telemetry.Failing(1);
            throw;
        }
    }

    public void Dispose()
    {
        if (_isFailing)
            services.Telemetry.Failing(-1);
        _isFailing = false;
    }

    private async Task DeliverAsync(CancellationToken cancellationToken)
    {
        var handlers = services.Handlers;
        handlers.TryRead(content, out var type, out var unreadable);
        var (offers, silent) = await FindAsync(type, cancellationToken);
        var found = offers.SelectMany(one => one.Offer.Handlers, (one, name) => (Name: name, one.Silo)).DistinctBy(one => one.Name);
        var subject = type is null ? "a message of an unknown type" : $"messages of type {type}";
        List<(string Text, Exception Cause)> failures = [];
        foreach (var (handler, silo) in found.Where(handler => !_done.Contains(handler.Name)))
        {
            try
            {
                await (silo is null
                    ? handlers.RunAsync(handler, content, key, cancellationToken)
                    : handlers.LimitAsync(token => services.Silos.HandleAsync(silo, handler, content, key, token), cancellationToken));
                _done.Add(handler);
            }
#pragma warning disable CA1031 // One handler's failure must not keep the message from the others. It is thrown after them.
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
#pragma warning restore CA1031
            {
                failures.Add(($"The handler {handler} for {subject} failed: {failure.Message}", failure));
            }
        }

        if (failures.Count > 0)
            throw new ClusterException(string.Join(' ', failures.Select(failure => failure.Text)), failures[0].Cause);
        if (silent is not null)
            throw new ClusterException($"A silo that may have a handler for {subject} does not answer: {silent}.");
        if (await services.Subscriptions.FindAbsentAsync(offers.ConvertAll(one => one.Offer), cancellationToken) is [var absent, ..])
        {
            throw new ClusterException(
                $"Waiting for the handler {absent.Handler} on {string.Join(" or ", absent.Silos)}, which is down or cannot read "
                + $"{subject}. To remove the handler, start a silo of that name without it.");
        }

        if (_done.Count == 0)
        {
            throw new ClusterException(type is null
                ? $"No silo can read and handle a message. {unreadable}"
                : $"No silo has a handler for {subject}. Register one with siloBuilder.AddOutboxHandler<{type.Name}, ...>().");
        }
    }

    /// <summary>Returns the handlers of each silo that can read the message. This silo comes first, and has no address.</summary>
    private async Task<(List<(SiloAddress? Silo, HandlerOffer Offer)> Offers, string? Silent)> FindAsync(
        Type? type, CancellationToken cancellationToken)
    {
        try
        {
            List<(SiloAddress?, HandlerOffer)> own = type is null ? [] : [(null, services.Handlers.OfferFor(type))];
            if (type == typeof(CommittedStart))
                return (own, null);

            var (answers, silent) = await services.Silos.FindHandlersAsync(type, content, cancellationToken);
            return ([.. own, .. answers.Shuffle()], silent);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // The container runs the user's constructors.
            throw new ClusterException($"The handlers for messages of type {type} cannot be created: {failure.Message}", failure);
        }
    }
}
