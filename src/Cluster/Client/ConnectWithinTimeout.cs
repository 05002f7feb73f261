using Cluster.Messaging.Hosting;
using Cluster.Security;
using Cluster.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Client;

/// <summary>Retries the client's initial connection, because the cluster may still be starting.</summary>
internal sealed partial class ConnectWithinTimeout(
    IOptions<ClusterClientOptions> options,
    IOptions<ClusterOptions> cluster,
    ClientClustering clustering,
    ProtocolCheck protocol,
    SecretCheck secret,
    TimeProvider time,
    ILogger<ConnectWithinTimeout> logger,
    TlsConnections? tls = null,
    RedisConnection? redis = null) : IClientConnectionRetryFilter
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private readonly string _clusterId = cluster.Value.ClusterId;
    private readonly long _began = time.GetTimestamp();
    private long? _firstFailure;

    public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
    {
        if (protocol.Refusal is { } mismatch)
            throw new ClusterException(mismatch);

        // An attempt takes seconds to fail if Redis is silent, so this limit counts from the start.
        if (redis?.Problem is { } problem && HasExpired(_began))
            throw new ClusterUnreachableException(problem);

        if (_firstFailure is not { } first)
        {
            _firstFailure = first = time.GetTimestamp();
            var limit = options.Value.WaitsWithoutLimit ? "without a limit" : $"up to {options.Value.ConnectTimeout}";
            LogWaiting(logger, _clusterId, clustering.Source, limit, exception.Message);
        }

        if (HasExpired(first))
        {
            if ((tls?.Refusal ?? tls?.Stall) is { } refusal)
            {
                // Orleans' exception says only that no gateway was available.
                throw new ClusterUnreachableException(
                    $"No silo of cluster '{_clusterId}' accepted an encrypted connection within {options.Value.ConnectTimeout}. {refusal}");
            }

            throw new ClusterUnreachableException(
                $"No silo of cluster '{_clusterId}' (named by {clustering.Source}) could be reached " +
                $"within {options.Value.ConnectTimeout}. " +
                $"Check with `cluster status` that it is running. "
                + $"{(tls is null ? $"If its silos require TLS, set {TlsSettings.SectionName}. " : "")}The last attempt failed with: "
                + $"{secret.Refusal ?? exception.Message}",
                exception);
        }

        await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private bool HasExpired(long since) => !options.Value.WaitsWithoutLimit && time.GetElapsedTime(since) >= options.Value.ConnectTimeout;

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Waiting {Limit} for cluster '{ClusterId}' (named by {Source}): {Reason}")]
    private static partial void LogWaiting(ILogger logger, string clusterId, string source, string limit, string reason);
}
