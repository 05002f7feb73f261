using System.Buffers;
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
    /// <summary>Orleans' own limit.</summary>
    private const int MaxPreambleBytes = 1024;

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
            connection.Transport = new HeldTransport(connection.Transport, CheckAsync(connection, wanted));
        return next(connection);
    };

    private async Task CheckAsync(ConnectionContext connection, SiloAddress wanted)
    {
        if (await PeekAsync(connection).ConfigureAwait(false) is { } found && found.Generation != wanted.Generation)
            throw new ConnectionAbortedException($"Silo {wanted} has exited: {found} has its port.");
    }

    /// <summary>Reads the other silo's address, and leaves the bytes for Orleans. A silo sends it without waiting for ours.</summary>
    private async Task<SiloAddress?> PeekAsync(ConnectionContext connection)
    {
        var input = connection.Transport.Input;
        while (true)
        {
            var read = await input.ReadAsync().ConfigureAwait(false);
            var isWhole = false;
            try
            {
                if (read.IsCanceled || read.IsCompleted)
                    throw new ConnectionAbortedException("The connection was closed before the other silo identified itself.");
                var reader = new SequenceReader<byte>(read.Buffer);
                if (!reader.TryReadLittleEndian(out int length))
                    continue;
                if (length is < 0 or > MaxPreambleBytes)
                    throw new ConnectionAbortedException($"{connection.RemoteEndPoint} does not answer as an Orleans silo.");
                isWhole = reader.TryReadExact(length, out var preamble);
                if (isWhole)
                    return serializer.Deserialize<SiloPreamble>(preamble)?.Address;
            }
            finally
            {
                input.AdvanceTo(read.Buffer.Start, isWhole ? read.Buffer.Start : read.Buffer.End);
            }
        }
    }
}

/// <summary>One field of Orleans' internal <c>ConnectionPreamble</c>, the first thing that a silo sends.</summary>
[GenerateSerializer, Alias("Cluster.Membership.SiloPreamble")]
internal sealed class SiloPreamble
{
    [Id(2)]
    public SiloAddress? Address { get; init; }
}
