using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Security;

/// <summary>Lowers the Orleans log entries that match a filter to <see cref="LogLevel.Debug"/>. Others pass unchanged.</summary>
internal sealed class JoiningLog(ILoggerFactory inner) : ILoggerFactory
{
    /// <summary>
    /// Tests whether an entry's message and exception repeat an error that is reported elsewhere. Null disables filtering.
    /// </summary>
    public Func<string, bool>? IsRepetition { get; set; }

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("Orleans.", StringComparison.Ordinal)
            ? new Logger(inner.CreateLogger(categoryName), this)
            : inner.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The container owns and disposes the inner factory.
    }

    private sealed class Logger(ILogger inner, JoiningLog log) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var isRepetition = logLevel > LogLevel.Debug && inner.IsEnabled(logLevel)
                && log.IsRepetition?.Invoke($"{formatter(state, exception)} {exception}") is true;
            inner.Log(isRepetition ? LogLevel.Debug : logLevel, eventId, state, exception, formatter);
        }
    }
}
