using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Compute;

/// <summary>Sends a code worker's log entries to its silo's log.</summary>
internal sealed class SiloLogs(OwnSilo silo) : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => new Logger(silo, categoryName);

    public void Dispose()
    {
        // Entries are sent at once.
    }

    private sealed class Logger(OwnSilo silo, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        /// <summary>Orleans' entries are left out, because sending one can cause the next.</summary>
        public bool IsEnabled(LogLevel logLevel) => silo.IsConnected && !category.StartsWith("Orleans", StringComparison.Ordinal);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;

            var text = $"{formatter(state, exception)}\n{exception}".TrimEnd();
            silo.Gate.LogAsync(silo.Key, category, logLevel, eventId.Id, text).Ignore();
        }
    }
}
