using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Storage.Log;

/// <summary>
/// Keeps a persistent fault from flooding a log. The first error of a kind is logged immediately, and then one per minute with the number
/// suppressed. Thread-safe.
/// </summary>
internal sealed partial class RepeatedErrors(ILogger logger, TimeProvider time)
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(1);
    private static readonly ConditionalWeakTable<ILogger, RepeatedErrors> ByLogger = [];

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Source, Type? Failure), (long At, long LeftOut)> _kinds = [];

    public static RepeatedErrors Of(ILogger logger) => ByLogger.GetValue(logger, static key => new(key, TimeProvider.System));

    /// <summary>Whether the caller should log this error. Errors with the same source and exception type are of one kind.</summary>
    public bool IsDue(Exception? failure, [CallerMemberName] string source = "")
    {
        var kind = (source, failure?.GetType());
        long leftOut;
        lock (_gate)
        {
            var isQuiet = _kinds.TryGetValue(kind, out var last) && time.GetElapsedTime(last.At) < Quiet;
            _kinds[kind] = isQuiet ? (last.At, last.LeftOut + 1) : (time.GetTimestamp(), 0);
            if (isQuiet)
                return false;
            leftOut = last.LeftOut;
        }

        if (leftOut > 0)
            LogLeftOut(logger, leftOut, failure?.Message ?? "see the next entry");
        return true;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Count} more errors of this kind were not logged: {Error}")]
    private static partial void LogLeftOut(ILogger logger, long count, string error);
}
