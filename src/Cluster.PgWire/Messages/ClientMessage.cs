namespace Cluster.PgWire;

/// <summary>Splits a client's stream into messages. It never reads ahead, so no plaintext is carried over into a TLS session.</summary>
internal static class ClientMessage
{
    /// <summary>The limit before a client has logged in. It leaves room for a JWT.</summary>
    public const int MaxLoginBytes = 32 << 10;

    /// <exception cref="PgException">The length is invalid, so the next message cannot be found.</exception>
    /// <exception cref="EndOfStreamException">The client has disconnected.</exception>
    public static async Task<(char Type, ByteReader Body)> ReadAsync(Stream stream, int maxBytes, CancellationToken cancellationToken)
    {
        var type = await ReadBytesAsync(stream, 1, cancellationToken);
        return ((char)type.Byte(), await ReadBodyAsync(stream, maxBytes, cancellationToken));
    }

    /// <summary>Reads a message without a type byte, such as a startup message.</summary>
    public static async Task<ByteReader> ReadBodyAsync(Stream stream, int maxBytes, CancellationToken cancellationToken)
    {
        var length = (await ReadBytesAsync(stream, 4, cancellationToken)).Int32();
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
