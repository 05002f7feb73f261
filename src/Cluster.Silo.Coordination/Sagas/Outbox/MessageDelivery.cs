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
        var (found, silent) = await FindAsync(type, cancellationToken);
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
        if (_done.Count == 0)
        {
            throw new ClusterException(type is null
                ? $"No silo can read and handle a message. {unreadable}"
                : $"No silo has a handler for {subject}. Register one with siloBuilder.AddOutboxHandler<{type.Name}, ...>().");
        }
    }

    /// <summary>Returns each handler with one silo that has it, or with null if this silo does.</summary>
    private async Task<(IEnumerable<(string Name, SiloAddress? Silo)> Found, string? Silent)> FindAsync(
        Type? type, CancellationToken cancellationToken)
    {
        try
        {
            var own = (type is null ? [] : services.Handlers.NamesFor(type)).Select(name => (Name: name, Silo: (SiloAddress?)null));
            if (type == typeof(CommittedStart))
                return (own, null);

            var (answers, silent) = await services.Silos.FindHandlersAsync(type, content, cancellationToken);
            var others = answers.Shuffle().SelectMany(silo => silo.Answer.Select(name => (Name: name, Silo: (SiloAddress?)silo.Silo)));
            return (own.Concat(others).DistinctBy(handler => handler.Name), silent);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // The container runs the user's constructors.
            throw new ClusterException($"The handlers for messages of type {type} cannot be created: {failure.Message}", failure);
        }
    }
}
