using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Throttles errors that recur while their cause lasts; see <see cref="RepeatedErrors"/>.</summary>
internal sealed class ThrottledLogger(ILogger inner) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (RepeatedErrors.Of(inner).IsDue(exception, eventId.Name!))
            inner.Log(logLevel, eventId, state, exception, formatter);
    }
}
