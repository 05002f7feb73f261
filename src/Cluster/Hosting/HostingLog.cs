using Microsoft.Extensions.Logging;

namespace Cluster.Hosting;

internal static partial class HostingLog
{
    [LoggerMessage(1, LogLevel.Information, "This host leads the election {Election} in term {Term}, and starts the service.")]
    public static partial void Elected(this ILogger logger, string election, long term);

    [LoggerMessage(2, LogLevel.Warning, "This host lost the lead of the election {Election} in term {Term}, and has stopped the service.")]
    public static partial void Deposed(this ILogger logger, string election, long term);

    [LoggerMessage(3, LogLevel.Warning, "The schedule {Schedule} is not set yet; trying again. {Reason}")]
    public static partial void ScheduleNotSet(this ILogger logger, string schedule, string reason);

    [LoggerMessage(4, LogLevel.Warning, "The configuration under '{Prefix}' cannot be read, and keeps its last values. {Reason}")]
    public static partial void ConfigurationStale(this ILogger logger, string prefix, string reason);

    [LoggerMessage(5, LogLevel.Warning, "The register '{Register}' is left out of the configuration: a {Type} has no form as text.")]
    public static partial void NotConfiguration(this ILogger logger, string register, string type);

    [LoggerMessage(6, LogLevel.Warning, "The configuration of {Keys} was read before its registers were loaded. "
        + "IOptions<T> and plain reads keep what they got then. Use IOptionsMonitor<T>, or load the registers with AddClusterRegisters.")]
    public static partial void ReadTooEarly(this ILogger logger, string keys);

    [LoggerMessage(7, LogLevel.Error, "The configuration under '{Prefix}' has changed, and the program's code failed to take it over.")]
    public static partial void ReloadFailed(this ILogger logger, Exception exception, string prefix);

    [LoggerMessage(8, LogLevel.Error, "The configuration under '{Prefix}' keeps its last good value of {Key}, "
        + "because the program rejects the new one. Correct the register.")]
    public static partial void ValueRejected(this ILogger logger, Exception exception, string prefix, string key);
}
