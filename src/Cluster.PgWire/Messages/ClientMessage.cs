namespace Cluster.PgWire;

/// <summary>Splits a client's stream into messages. It never reads ahead, so no plaintext is carried over into a TLS session.</summary>
internal static class ClientMessage
{
    /// <summary>The limit before a client has logged in. It leaves room for a JWT.</summary>
    public const int MaxLoginBytes = 32 << 10;

    private const int CopyPieceBytes = 64 << 10;

    /// <exception cref="PgException">The length is invalid, so the next message cannot be found.</exception>
    /// <exception cref="EndOfStreamException">The client has disconnected.</exception>
    public static async Task<(char Type, ByteReader Body)> ReadAsync(Stream stream, int maxBytes, CancellationToken cancellationToken)
    {
        var type = await ReadBytesAsync(stream, 1, cancellationToken);
        return ((char)type.Byte(), await ReadBodyAsync(stream, maxBytes, cancellationToken));
    }

    /// <summary>Reads a session's messages. The data of a COPY has no limit, and arrives in pieces if it is long.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    public static Func<Task<(char Type, ByteReader Body)>> ReaderOf(Stream stream, int maxBytes, CancellationToken cancellationToken)
    {
        var unread = 0;
        return async () =>
        {
            if (unread == 0)
            {
                var head = await ReadBytesAsync(stream, 5, cancellationToken);
                var (type, length) = ((char)head.Byte(), head.Int32());
                if (type != 'd' || length <= CopyPieceBytes)
                    return (type, await ReadBodyAsync(stream, length, maxBytes, cancellationToken));

                unread = length - 4;
            }

            var piece = await ReadBytesAsync(stream, Math.Min(unread, CopyPieceBytes), cancellationToken);
            unread -= piece.Remaining;
            return ('d', piece);
        };
    }

    /// <summary>Reads a message without a type byte, such as a startup message.</summary>
    public static async Task<ByteReader> ReadBodyAsync(Stream stream, int maxBytes, CancellationToken cancellationToken) =>
        await ReadBodyAsync(stream, (await ReadBytesAsync(stream, 4, cancellationToken)).Int32(), maxBytes, cancellationToken);

    private static async Task<ByteReader> ReadBodyAsync(Stream stream, int length, int maxBytes, CancellationToken cancellationToken)
    {
        if (length > maxBytes)
        {
            var remedy = maxBytes == MaxLoginBytes
                ? "This port speaks PostgreSQL's protocol."
                : $"Put large data into a file, or raise {PostgresOptions.Section}:MaxMessageBytes.";
            throw new PgException(SqlState.LimitExceeded, $"A message has {length:N0} bytes, and the limit is {maxBytes:N0}. {remedy}")
                .AsFatal();
        }

        return length < 4
            ? throw ByteReader.Malformed($"its length is {length}").AsFatal()
            : await ReadBytesAsync(stream, length - 4, cancellationToken);
    }

    private static async ValueTask<ByteReader> ReadBytesAsync(Stream stream, int count, CancellationToken cancellationToken)
    {
        var bytes = new byte[count];
        await stream.ReadExactlyAsync(bytes, cancellationToken);
        return new ByteReader(bytes);
    }
}
