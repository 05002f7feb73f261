using Microsoft.Extensions.Logging;

namespace Cluster.Silo;

/// <summary>
/// Keeps the last result of a slow read, for callers that cannot wait, such as gauges. Asking for the result starts the next read, so
/// nothing is read while no caller asks. Thread-safe.
/// </summary>
/// <param name="subject">What is read, for the log.</param>
/// <param name="interval">The least time between two reads.</param>
/// <param name="read">Gets the previous result, if any.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Gets the failures.</param>
internal sealed class Sampler<T>(
    string subject, TimeSpan interval, Func<T?, CancellationToken, Task<T>> read, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    /// <summary>A result outlasts a short outage, so that an alert does not end and start again.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private (T? Value, long At) _last;
    private long? _endedAt;
    private bool _isReading;

    /// <summary>Returns the last result, or the default if there is no recent one.</summary>
    public T? Take()
    {
        lock (_gate)
        {
            var value = time.GetElapsedTime(_last.At) < MaxAge ? _last.Value : default;
            var isDue = _endedAt is not { } endedAt || time.GetElapsedTime(endedAt) >= interval;
            if (isDue && !_isReading)
            {
                _isReading = true;
                Task.Run(() => ReadAsync(value)).Ignore();
            }

            return value;
        }
    }

    private async Task ReadAsync(T? previous)
    {
        try
        {
            using var timeout = new CancellationTokenSource(ReadTimeout, time);
            var value = await read(previous, timeout.Token).WaitAsync(timeout.Token);
            lock (_gate)
                _last = (value, time.GetTimestamp());
        }
        catch (Exception failure)
        {
            // No caller waits for the read. The health checks and the stream's status report an outage.
            SamplerLog.Failed(logger, failure, subject);
        }
        finally
        {
            lock (_gate)
                (_isReading, _endedAt) = (false, time.GetTimestamp());
        }
    }
}

internal static partial class SamplerLog
{
    [LoggerMessage(100, LogLevel.Debug, "Could not read {Subject}.")]
    public static partial void Failed(ILogger logger, Exception exception, string subject);
}
