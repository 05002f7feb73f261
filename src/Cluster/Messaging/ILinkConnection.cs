namespace Cluster.Messaging;

/// <summary>The reliable, ordered, bidirectional byte stream under a <see cref="Link"/>.</summary>
internal interface ILinkConnection
{
    /// <summary>Blocks until bytes are available.</summary>
    /// <returns>The number of bytes read, or 0 at the end of the stream.</returns>
    /// <exception cref="IOException">The connection was lost.</exception>
    int Receive(Span<byte> buffer);

    /// <summary>Sends bytes without blocking.</summary>
    /// <returns>The number of bytes accepted, or 0 if the send buffer is full.</returns>
    /// <exception cref="IOException">The connection was lost.</exception>
    int Send(ReadOnlySpan<byte> bytes);

    /// <summary>Calls back once, asynchronously, when <see cref="Send"/> may accept more or the connection has closed.</summary>
    void WhenWritable(Action send);

    /// <summary>Closes the connection and unblocks a pending <see cref="Receive"/>.</summary>
    void Close();
}
