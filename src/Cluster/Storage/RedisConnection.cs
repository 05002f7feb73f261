using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Cluster.Security;
using StackExchange.Redis;

namespace Cluster.Storage;

/// <summary>Opens the connection to a Redis server, or to the primary of a group with Sentinels, and reports its state.</summary>
internal sealed class RedisConnection(string connectionString, TlsCredentials? tls, TimeProvider time) : IDisposable
{
    private SentinelTunnel? _sentinels;
    private ConnectionMultiplexer? _connection;

    /// <summary>For messages. It has no password.</summary>
    public string Name => $"Redis at {string.Join(", ", Parse().EndPoints.Select(EndPointCollection.ToString))}";

    /// <summary>Why a client finds no silos, if Redis is the reason.</summary>
    public string? Problem => _connection is { IsConnected: false }
        ? $"{Name} does not answer, or refuses this client. Clients find the silos through Redis, so these may be running. "
            + $"Check the connection string{(_sentinels is null ? " and the server" : ", the primary, and that most Sentinels run")}."
        : null;

    /// <inheritdoc cref="SentinelTunnel.SinceFailover"/>
    public TimeSpan SinceFailover => _sentinels?.SinceFailover ?? TimeSpan.MaxValue;

    /// <summary>Call it once. The caller owns the connection.</summary>
    public IConnectionMultiplexer Open()
    {
        var options = Parse();

        // The process must survive a Redis restart. It keeps serving from cached state and reconnects in the background.
        options.AbortOnConnectFail = false;
        options.ReconnectRetryPolicy = new LinearRetry(maxRetryElapsedTimeAllowedMilliseconds: 500);
        if (options.Ssl && tls is not null)
        {
            // A self-hosted Redis has a certificate from the cluster's issuer, and may request a client certificate. A managed Redis has a
            // certificate that the machine trusts.
            options.CertificateValidation += (_, certificate, chain, errors) =>
                errors == SslPolicyErrors.None
                    || (certificate is X509Certificate2 shown && errors == SslPolicyErrors.RemoteCertificateChainErrors
                        && tls.Current.IsServer(shown, chain));
            options.CertificateSelection += (_, _, _, _, _) => tls.Current.Own;
        }

        if (!string.IsNullOrEmpty(options.ServiceName))
        {
            _sentinels = new SentinelTunnel(options, time);
            _ = _sentinels.Found.Wait(options.ConnectTimeout);
        }

        return _connection = ConnectionMultiplexer.Connect(options);
    }

    public void Dispose() => _sentinels?.Dispose();

    private ConfigurationOptions Parse() => ConfigurationOptions.Parse(connectionString);
}
