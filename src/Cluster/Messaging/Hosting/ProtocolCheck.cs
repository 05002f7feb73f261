using System.Buffers.Binary;
using System.IO.Pipelines;
using Cluster.Client;
using Cluster.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Messaging.Hosting;

/// <summary>
/// States the protocol number on each connection, and refuses a peer that states another or none. The number follows the fields of
/// Orleans' preamble, where a plain Orleans client ignores it. Where such a client may connect, the silo must tell its calls apart, so a
/// client also states the number in each call to Cluster's grains. See decision 120.
/// </summary>
/// <param name="role">"silo" or "client", for messages.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Receives the refusals.</param>
internal sealed partial class ProtocolCheck(string role, TimeProvider time, ILogger<ProtocolCheck> logger) : IOutgoingGrainCallFilter
{
    /// <summary>Raise it in each release that changes a message or a grain interface.</summary>
    public const int Current = 1;

    /// <summary>The number's key in Orleans' <c>RequestContext</c>.</summary>
    public const string Key = "cluster.protocol";

    /// <summary>A refused program retries several times a second.</summary>
    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(10);

    private long _loggedAt;

    public int Number { get; init; } = Current;

    /// <summary>Whether a client that states no number may connect, because the silo hosts grains of the application.</summary>
    public bool AcceptsPlainClients { get; set; }

    /// <summary>Why this process refused the latest silo that it connected to; null if it accepted that silo.</summary>
    public string? Refusal { get; private set; }

    private static ReadOnlySpan<byte> Mark => "ClusterProtocol"u8;

    public static void AddTo(IServiceCollection services, string role) => services.TryAddSingleton(provider => new ProtocolCheck(
        role, provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger<ProtocolCheck>>()));

    /// <summary>For connections that have a silo on the other side. Must come after TLS and before <see cref="MessageLimit"/>.</summary>
    public void Enforce(IConnectionBuilder builder) => builder.Use(CheckSilo);

    /// <summary>For a silo's connections from clients.</summary>
    public void EnforceOnClients(IConnectionBuilder builder) => builder.Use(CheckClient);

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (OwnCalls.Includes(context.Request))
            RequestContext.Set(Key, Number);
        return context.Invoke();
    }

    /// <summary>Logs and returns the reason for refusing another process.</summary>
    /// <param name="other">Names that process, as the subject of a sentence.</param>
    /// <param name="stated">Its protocol number, or null.</param>
    public string Refuse(string other, int? stated)
    {
        var theirs = stated is null
            ? "states no protocol, so it runs Cluster 0.5.0 or earlier, or does not call AddCluster"
            : $"speaks protocol {stated}";
        var reason = $"{other} {theirs}. This {role} runs Cluster {typeof(ProtocolCheck).Assembly.GetName().Version?.ToString(3)}, "
            + $"which speaks protocol {Number}. To upgrade, stop all silos, start them with the new version, and update the Cluster "
            + "packages of all clients.";
        if (_loggedAt == 0 || time.GetElapsedTime(_loggedAt) >= LogPeriod)
        {
            _loggedAt = time.GetTimestamp();
            LogRefused(logger, reason);
        }

        return reason;
    }

    private static int? NumberIn(ReadOnlySpan<byte> preamble) =>
        preamble.Length > sizeof(int) && preamble[..^sizeof(int)].EndsWith(Mark)
            ? BinaryPrimitives.ReadInt32LittleEndian(preamble[^sizeof(int)..])
            : null;

    private ConnectionDelegate CheckSilo(ConnectionDelegate next) => connection => Hold(connection, CheckSiloAsync(connection), next);

    private ConnectionDelegate CheckClient(ConnectionDelegate next) => connection => Hold(connection, CheckClientAsync(connection), next);

    private Task Hold(ConnectionContext connection, Task check, ConnectionDelegate next)
    {
        connection.Transport = new HeldTransport(connection.Transport, check, SendAsync);
        return next(connection);
    }

    private async Task CheckSiloAsync(ConnectionContext connection)
    {
        var preamble = await Preambles.PeekAsync(connection).ConfigureAwait(false);
        if (SecretCheck.IsChallenge(preamble))
        {
            Refusal = $"The silo at {connection.RemoteEndPoint} requires a secret, and this {role} has none. {SecretCheck.Remedy}";
            throw new ConnectionAbortedException(Refusal);
        }

        var stated = NumberIn(preamble);
        var refusal = Refusal = stated == Number ? null : Refuse($"The silo at {connection.RemoteEndPoint}", stated);
        if (refusal is not null)
            throw new ConnectionAbortedException(refusal);
    }

    private async Task CheckClientAsync(ConnectionContext connection)
    {
        var stated = NumberIn(await Preambles.PeekAsync(connection).ConfigureAwait(false));
        var isAccepted = stated is null ? AcceptsPlainClients : stated == Number;
        if (isAccepted)
            return;

        // A client with another number closes the connection itself. It learns our number only after Orleans has read its preamble.
        var refusal = Refuse($"The client at {connection.RemoteEndPoint}", stated);
        if (stated is null)
            throw new ConnectionAbortedException(refusal);
    }

    private ValueTask<FlushResult> SendAsync(PipeWriter output, ReadOnlyMemory<byte> preamble, CancellationToken cancellationToken)
    {
        byte[] bytes = [.. preamble.Span, .. Mark, .. new byte[sizeof(int)]];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(^sizeof(int)), Number);
        return output.WriteAsync(bytes, cancellationToken);
    }

    [LoggerMessage(1, LogLevel.Error, "{Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);
}
