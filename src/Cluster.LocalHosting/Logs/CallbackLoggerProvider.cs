using Microsoft.Extensions.Logging;

namespace Cluster.LocalHosting.Logs;

internal delegate void LogCallback(LogLevel level, string category, string message, Exception? exception);

/// <summary>Passes each log entry of at least <paramref name="minLevel"/> to a callback.</summary>
internal sealed class CallbackLoggerProvider(LogLevel minLevel, LogCallback write) : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => new Logger(categoryName, minLevel, write);

    public void Dispose()
    {
    }

    private sealed class Logger(string category, LogLevel minLevel, LogCallback write) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= minLevel;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                write(logLevel, category, formatter(state, exception), exception);
        }
    }
}
