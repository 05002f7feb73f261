namespace Cluster.Messaging;

/// <summary>
/// The bytes of a <see cref="Link"/> on their way to another process and back, in order and complete as long as it lasts.
/// </summary>
internal interface ILinkConnection
{
    /// <summary>Waits for bytes.</summary>
    /// <returns>How many came; 0 at the end.</returns>
    /// <exception cref="IOException">The connection was lost.</exception>
    int Receive(Span<byte> buffer);

    /// <summary>Sends what can be sent without waiting.</summary>
    /// <returns>How many bytes it took; 0 when it takes none now.</returns>
    /// <exception cref="IOException">The connection was lost.</exception>
    int Send(ReadOnlySpan<byte> bytes);

    /// <summary>Calls back once, later, when <see cref="Send"/> may take more or the connection has ended.</summary>
    void WhenWritable(Action send);

    /// <summary>Ends it, and a <see cref="Receive"/> that waits.</summary>
    void Close();
}
