using System.Data.Common;
using System.Net;
using System.Net.Sockets;

namespace Cluster.Streams.Pipelines;

/// <summary>Tells the failures of calls that are not caused by their events.</summary>
internal static class CallFailures
{
    /// <summary>Whether a call should be repeated. In doubt it is: a stream that waits says so, and loses nothing.</summary>
    public static bool IsTransient(Exception failure) => failure switch
    {
        TimeoutException or OperationCanceledException or OrleansException or ClusterException or IOException or SocketException => true,
        DbException { IsTransient: true } => true,
        HttpRequestException { StatusCode: var status } => status is null or HttpStatusCode.Unauthorized or HttpStatusCode.RequestTimeout
            or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError,

        // The silo is shutting down, or has a build of a library that does not fit.
        ObjectDisposedException or OutOfMemoryException or MissingMemberException or TypeLoadException => true,
        AggregateException all => all.InnerExceptions.Any(IsTransient),
        _ => failure.InnerException is { } cause && IsTransient(cause),
    };
}
