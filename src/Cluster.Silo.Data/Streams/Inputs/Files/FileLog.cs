using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Files;

internal static partial class FileLog
{
    [LoggerMessage(1, LogLevel.Warning, "{Notice}")]
    public static partial void FileNoticed(this ILogger logger, string notice);
}
