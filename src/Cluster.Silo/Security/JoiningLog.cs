using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Security;

/// <summary>Lowers entries of Orleans to <see cref="LogLevel.Debug"/> while somebody says which ones. All others pass unchanged.</summary>
internal sealed class JoiningLog(ILoggerFactory inner) : ILoggerFactory
{
    /// <summary>
    /// Whether an entry, given as its message and its exception, repeats what is reported elsewhere; null when none does.
    /// </summary>
    public Func<string, bool>? IsRepetition { get; set; }

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("Orleans.", StringComparison.Ordinal)
            ? new Logger(inner.CreateLogger(categoryName), this)
            : inner.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The container, which made the inner one, disposes it.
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
