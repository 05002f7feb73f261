using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <inheritdoc cref="IEventHost"/>
internal sealed class EventHost(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, EventKeeper keeper)
    : GrainService(id, silo, loggers), IEventHost
{
    public Task StoreAsync(IReadOnlyList<PushedEvent> events) => keeper.StoreAsync(events);

    public Task<IReadOnlyList<PushedEvent>> ReadAsync(string log, long after, int limit, TimeSpan wait) =>
        keeper.ReadAsync(log, after, limit, wait);

    public Task<IReadOnlyList<string>> FindLogsAsync(string name) =>
        Task.FromResult<IReadOnlyList<string>>(keeper.Logs().FindAll(log => PushedEvent.Parts(log).Name == name));

    public Task ForgetAsync(string log, long through)
    {
        keeper.Forget(log, through);
        return Task.CompletedTask;
    }
}
