using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Cluster.Messaging.Hosting;
using Cluster.Shared;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Cluster.Security;

/// <summary>
/// Makes both ends of a connection prove that they know the <see cref="ClusterSecret"/>, before Orleans reads a byte. Each end sends a
/// random challenge, and then a keyed hash of both challenges. The secret itself is never sent, and later messages cost nothing more. A
/// link needs no proof, because its key comes over such a connection.
/// </summary>
/// <remarks>It must come after TLS, and before the middleware that reads Orleans' preamble.</remarks>
internal sealed partial class SecretCheck(ClusterSecret secret, TimeProvider time, ILogger<SecretCheck> logger)
{
    public const string Remedy = $"Run all programs of a cluster as one account, or give them the same {SecretFile.Key}, which can be "
        + "Off. 'cluster env' prints that of an AppHost. An Orleans client must also call AddCluster.";

    private const int ChallengeBytes = 16;

    /// <summary>A refused program retries several times a second.</summary>
    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(10);

    private long _loggedAt;

    /// <summary>Why the latest connection that this process opened failed the check; null if it passed.</summary>
    public string? Refusal { get; private set; }

    private static ReadOnlySpan<byte> Mark => "ClusterSecret"u8;

    /// <summary>Whether the other end has sent a challenge in place of Orleans' preamble.</summary>
    public static bool IsChallenge(ReadOnlySpan<byte> preamble) => preamble.StartsWith(Mark);

    public static void AddToClient(IClientBuilder client)
    {
        if (client.Services.Any(service => service.ServiceType == typeof(SecretCheck)))
            return;

        AddTo(client.Services, client.Configuration, isLocalSilo: null);
        client.Services.AddOptions<ClientConnectionOptions>()
            .PostConfigure<SecretCheck>((connections, check) => connections.ConfigureConnection(check.Open));
    }

    public static void AddTo(IServiceCollection services, IConfiguration configuration, Func<IServiceProvider, bool>? isLocalSilo)
    {
        ClusterSecret.AddTo(services, configuration, isLocalSilo);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<SecretCheck>();
    }

    /// <summary>Configures outgoing connections to silos.</summary>
    public void Open(IConnectionBuilder builder) => builder.Use(BeforeOpened);

    /// <summary>Configures a silo's incoming connections.</summary>
    public void Accept(IConnectionBuilder builder) => builder.Use(BeforeAccepted);

    /// <summary>Sends our part of a step, and returns the other end's. Returns null if that end does not take part in the check.</summary>
    private static async Task<byte[]?> ExchangeAsync(ConnectionContext connection, byte[] own)
    {
        byte[] frame = [.. new byte[sizeof(int)], .. Mark, .. own];
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - sizeof(int));
        await connection.Transport.Output.WriteAsync(frame).ConfigureAwait(false);
        var other = await Preambles.ReadAsync(connection).ConfigureAwait(false);
        return IsChallenge(other) && other.Length == Mark.Length + own.Length ? other[Mark.Length..] : null;
    }

    private static async Task<bool> ProveAsync(ConnectionContext connection, byte[] key, bool isOpener)
    {
        var own = RandomNumberGenerator.GetBytes(ChallengeBytes);
        if (await ExchangeAsync(connection, own).ConfigureAwait(false) is not { } other)
            return false;

        // The port keeps a program that took over a dead silo's port from relaying proofs to a live silo.
        var port = ((isOpener ? connection.RemoteEndPoint : connection.LocalEndPoint) as IPEndPoint)?.Port ?? 0;
        var proof = await ExchangeAsync(connection, ProofOf(isOpener, own, other)).ConfigureAwait(false);
        return CryptographicOperations.FixedTimeEquals(proof, ProofOf(!isOpener, other, own));

        // The first byte keeps a caller from returning a silo's own proof to it.
        byte[] ProofOf(bool opener, byte[] sent, byte[] received) =>
            HMACSHA256.HashData(key, (byte[])[opener ? (byte)1 : (byte)0, (byte)(port >> 8), (byte)port, .. sent, .. received]);
    }

    private ConnectionDelegate BeforeOpened(ConnectionDelegate next) => connection => CheckAsync(connection, next, isOpener: true);

    private ConnectionDelegate BeforeAccepted(ConnectionDelegate next) => connection => CheckAsync(connection, next, isOpener: false);

    private async Task CheckAsync(ConnectionContext connection, ConnectionDelegate next, bool isOpener)
    {
        string? refusal = null;
        try
        {
            var key = secret.FindFor(connection);
            if (key is not null && !await ProveAsync(connection, Encoding.UTF8.GetBytes(key), isOpener).ConfigureAwait(false))
                refusal = $"The {(isOpener ? "silo" : "program")} at {connection.RemoteEndPoint} has another secret, or none. {Remedy}";
        }
        catch (ClusterException e)
        {
            refusal = e.Message;
        }
        catch (Exception e) when (isOpener && e is ConnectionAbortedException or IOException)
        {
            Refusal = $"The silo at {connection.RemoteEndPoint} closed the connection. It may have no secret. {Remedy}";
            throw;
        }

        if (isOpener)
            Refusal = refusal;

        if (refusal is null)
        {
            await next(connection).ConfigureAwait(false);
            return;
        }

        if (_loggedAt == 0 || time.GetElapsedTime(_loggedAt) >= LogPeriod)
        {
            _loggedAt = time.GetTimestamp();
            LogRefused(logger, refusal);
        }

        throw new ConnectionAbortedException(refusal);
    }

    [LoggerMessage(1, LogLevel.Warning, "{Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);
}
