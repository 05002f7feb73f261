using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using Cluster.Registers;
using Cluster.Silo.Storage.Log;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Silo;

/// <summary>
/// Keeps an outage from flooding the log, since Orleans, its retries and the caller each log a stack trace per failed call. Each kind of
/// entry about an unavailable silo, quorum or database is logged once a minute, with a count. Repeats are lowered to Debug.
/// </summary>
internal sealed class OutageLog([FromKeyedServices(typeof(OutageLog))] ILoggerFactory inner, TimeProvider time) : ILoggerFactory
{
    private static readonly string[] Platform = ["Orleans.", "Polly", "Cluster.Silo.", "Cluster.Transactions."];

    /// <summary>These report lost messages and failed connections without an exception, or with one that is internal to Orleans.</summary>
    private static readonly string[] OfLostMessages =
        ["Orleans.Messaging", "Orleans.Runtime.CallbackData", "Orleans.Runtime.Messaging.ConnectionManager"];

    private readonly ConcurrentDictionary<string, Logger> _loggers = new(StringComparer.Ordinal);

    /// <summary>Wraps the standard logger factory. A custom factory is left unchanged.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.LastOrDefault(service => service.ServiceType == typeof(ILoggerFactory) && !service.IsKeyedService) is { } standard
            && standard.ImplementationType == typeof(LoggerFactory))
        {
            services.Remove(standard);
            services.AddKeyedSingleton<ILoggerFactory, LoggerFactory>(typeof(OutageLog));
            services.AddSingleton<ILoggerFactory, OutageLog>();
        }
    }

    public ILogger CreateLogger(string categoryName) =>
        Array.Exists(Platform, prefix => categoryName.StartsWith(prefix, StringComparison.Ordinal))
            ? _loggers.GetOrAdd(categoryName, name => new Logger(inner.CreateLogger(name), OfLostMessages.Contains(name), time))
            : inner.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The container owns and disposes the inner factory.
    }

    private static bool IsOutage(Exception? failure) => failure
        is OrleansMessageRejectionException or SiloUnavailableException or TimeoutException or OperationCanceledException
        or QuorumUnreachableException or OutcomeUnknownException or DataException or DbException { IsTransient: true };

    private sealed class Logger(ILogger inner, bool isOfLostMessages, TimeProvider time) : ILogger
    {
        private readonly RepeatedErrors _errors = new(inner, time);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            var isRepeated = logLevel is LogLevel.Warning or LogLevel.Error
                && (isOfLostMessages || IsOutage(exception))
                && inner.IsEnabled(logLevel)
                && !_errors.IsDue(exception, $"{logLevel} {eventId.Id}");
            inner.Log(isRepeated ? LogLevel.Debug : logLevel, eventId, state, exception, formatter);
        }
    }
}
