using System.Data.Common;
using System.Net;
using System.Net.Sockets;

namespace Cluster.Streams.Pipelines;

/// <summary>Identifies call failures that are not caused by the event.</summary>
internal static class CallFailures
{
    /// <summary>Whether to retry a call. Errs toward retrying, because a blocked stream reports the problem and loses nothing.</summary>
    public static bool IsTransient(Exception failure) => failure switch
    {
        TimeoutException or OperationCanceledException or OrleansException or ClusterException or IOException or SocketException => true,
        DbException { IsTransient: true } => true,
        HttpRequestException { StatusCode: var status } => status is null or HttpStatusCode.Unauthorized or HttpStatusCode.RequestTimeout
            or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError,

        // The silo is shutting down, or has an incompatible build of a library.
        ObjectDisposedException or OutOfMemoryException or MissingMemberException or TypeLoadException => true,
        AggregateException all => all.InnerExceptions.Any(IsTransient),
        _ => failure.InnerException is { } cause && IsTransient(cause),
    };
}
