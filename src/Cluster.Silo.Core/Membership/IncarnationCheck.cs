using System.IO.Pipelines;
using Cluster.Messaging.Hosting;
using Cluster.Security;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime;
using Orleans.Serialization;

namespace Cluster.Silo.Membership;

/// <summary>
/// Refuses a connection that was opened for one incarnation of a silo and has reached another. Orleans would use it for both, and close it
/// 10 s after the former is declared dead. Calls to the live silo would then be lost (decision 90).
/// </summary>
internal sealed class IncarnationCheck(Serializer serializer)
{
    /// <summary>Must come after TLS in the middleware of outbound connections.</summary>
    public void Enforce(IConnectionBuilder builder) => builder.Use(Before);

    /// <summary>Only Orleans' internal connection class knows the address. Null if a later version keeps it elsewhere.</summary>
    private static SiloAddress? WantedBy(ConnectionContext connection) => connection.Features
        .Select(feature => feature.Value.GetType().GetProperty("RemoteSiloAddress")?.GetValue(feature.Value))
        .OfType<SiloAddress>()
        .FirstOrDefault();

    private ConnectionDelegate Before(ConnectionDelegate next) => connection =>
    {
        // Generation 0 matches any incarnation.
        if (WantedBy(connection) is { Generation: not 0 } wanted)
        {
            var check = CheckAsync(connection, wanted);
            connection.Transport = new HeldTransport(
                connection.Transport, check, (output, preamble, cancellation) => SendAfterAsync(check, output, preamble, cancellation));
        }

        return next(connection);
    };

    private async Task CheckAsync(ConnectionContext connection, SiloAddress wanted)
    {
        // A silo sends its preamble without waiting for ours.
        var preamble = await Preambles.PeekAsync(connection).ConfigureAwait(false);
        if (SecretCheck.IsChallenge(preamble))
            return; // The protocol check refuses it, and says why.

        if (serializer.Deserialize<SiloPreamble>(preamble)?.Address is { } found && found.Generation != wanted.Generation)
            throw new ConnectionAbortedException($"Silo {wanted} has exited: {found} has its port.");
    }

    /// <summary>
    /// Only the length is sent before the check has passed. A silo with TLS sends nothing until the first bytes show whether the connection
    /// is encrypted, so both silos would otherwise wait.
    /// </summary>
    private static async ValueTask<FlushResult> SendAfterAsync(
        Task check, PipeWriter output, ReadOnlyMemory<byte> preamble, CancellationToken cancellationToken)
    {
        await output.WriteAsync(preamble[..sizeof(int)], cancellationToken).ConfigureAwait(false);
        await check.ConfigureAwait(false);
        return await output.WriteAsync(preamble[sizeof(int)..], cancellationToken).ConfigureAwait(false);
    }
}

/// <summary>One field of Orleans' internal <c>ConnectionPreamble</c>, the first thing that a silo sends.</summary>
[GenerateSerializer, Alias("Cluster.Membership.SiloPreamble")]
internal sealed class SiloPreamble
{
    [Id(2)]
    public SiloAddress? Address { get; init; }
}
