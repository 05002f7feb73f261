using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Messaging.Hosting;

/// <summary>Each side of an Orleans connection first sends a preamble: a length of four bytes, and then that many bytes.</summary>
internal static class Preambles
{
    /// <summary>Orleans' own limit.</summary>
    private const int MaxBytes = 1024;

    /// <summary>Returns the other side's preamble without its length, and leaves the bytes for Orleans.</summary>
    public static async Task<byte[]> PeekAsync(ConnectionContext connection)
    {
        var input = connection.Transport.Input;
        while (true)
        {
            var read = await input.ReadAsync().ConfigureAwait(false);
            var isWhole = false;
            try
            {
                isWhole = TryRead(read.Buffer, connection, out var preamble);
                if (isWhole)
                    return preamble.ToArray();
                if (read.IsCanceled || read.IsCompleted)
                    throw new ConnectionAbortedException("The connection was closed before the other side identified itself.");
            }
            finally
            {
                input.AdvanceTo(read.Buffer.Start, isWhole ? read.Buffer.Start : read.Buffer.End);
            }
        }
    }

    /// <summary>Like <see cref="PeekAsync"/>, but consumes the bytes.</summary>
    public static async Task<byte[]> ReadAsync(ConnectionContext connection)
    {
        var preamble = await PeekAsync(connection).ConfigureAwait(false);
        var read = await connection.Transport.Input.ReadAsync().ConfigureAwait(false);
        connection.Transport.Input.AdvanceTo(read.Buffer.GetPosition(sizeof(int) + preamble.Length));
        return preamble;
    }

    private static bool TryRead(ReadOnlySequence<byte> bytes, ConnectionContext connection, out ReadOnlySequence<byte> preamble)
    {
        preamble = default;
        var reader = new SequenceReader<byte>(bytes);
        if (!reader.TryReadLittleEndian(out int length))
            return false;
        if (length is < 0 or > MaxBytes)
            throw new ConnectionAbortedException($"{connection.RemoteEndPoint} does not speak Orleans' protocol.");
        return reader.TryReadExact(length, out preamble);
    }
}
