using Cluster.Sagas;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Offers a silo's sagas and outbox handlers to the other silos, which may have another build.</summary>
[Alias("Cluster.Silo.Sagas.ISagaHost")]
internal interface ISagaHost : IGrainService
{
    [Alias("Kinds"), ResponseTimeout("00:00:03")]
    Task<IReadOnlyList<SagaKind>> ListKindsAsync();

    /// <summary>Returns the handlers that accept a message, or null if the silo cannot read it.</summary>
    [Alias("Handlers"), ResponseTimeout("00:00:03")]
    Task<HandlerOffer?> FindHandlersAsync(byte[] content);

    /// <inheritdoc cref="SagaLister.FlushAsync"/>
    [Alias("Flush"), ResponseTimeout("00:00:03")]
    Task FlushAsync();

    /// <summary>Runs one handler. The caller applies the time limit.</summary>
    [Alias("Handle"), ResponseTimeout("1.00:00:00")]
    Task HandleAsync(string handler, byte[] content, string key);
}

[Reentrant]
internal sealed class SagaHost(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, SagaCatalog catalog, OutboxHandlers handlers,
    SagaTelemetry telemetry, SagaLister lister, IHostApplicationLifetime lifetime)
    : GrainService(id, silo, loggers), ISagaHost
{
    private readonly ILogger _logger = loggers.CreateLogger<SagaHost>();

    /// <summary>Created with this service, so that an idle silo reports its metrics too.</summary>
    public SagaTelemetry Telemetry => telemetry;

    public Task<IReadOnlyList<SagaKind>> ListKindsAsync() => Task.FromResult(catalog.Kinds);

    public Task FlushAsync() => lister.FlushAsync();

    public Task<HandlerOffer?> FindHandlersAsync(byte[] content) =>
        RunAsync(() => Task.FromResult(handlers.TryRead(content, out var type, out _) ? handlers.OfferFor(type) : null));

    public Task HandleAsync(string handler, byte[] content, string key) => RunAsync(async () =>
    {
        await handlers.RunAsync(handler, content, key, lifetime.ApplicationStopping);
        return true;
    });

    /// <summary>Runs the user's code off the scheduler. Its exceptions stay here, because the caller may lack their types.</summary>
    private async Task<T> RunAsync<T>(Func<Task<T>> code)
    {
        try
        {
            return await Task.Run(code);
        }
        catch (Exception failure)
        {
            _logger.HandlerFailed(failure);
            throw new ClusterException(failure.Message);
        }
    }
}
