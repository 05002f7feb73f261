using System.Buffers.Binary;

namespace Cluster.Sql.Protocol;

/// <summary>
/// The frames between a silo and its query worker, on the worker's standard input and output: a kind, the length as four bytes (little endian), the content.
/// The silo sends one request and waits for its answer before it sends the next.
/// </summary>
internal readonly record struct WorkerFrame(WorkerFrameKind Kind, byte[] Content)
{
    private const int HeaderBytes = 5;

    public async Task WriteAsync(Stream stream, CancellationToken cancellationToken)
    {
        var header = new byte[HeaderBytes];
        header[0] = (byte)Kind;
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(1), Content.Length);
        await stream.WriteAsync(header, cancellationToken).ConfigureAwait(false);
        await stream.WriteAsync(Content, cancellationToken).ConfigureAwait(false);
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the next frame.</summary>
    /// <exception cref="EndOfStreamException">The other side has ended.</exception>
    public static async Task<WorkerFrame> ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var header = new byte[HeaderBytes];
        await stream.ReadExactlyAsync(header, cancellationToken).ConfigureAwait(false);
        var content = new byte[BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(1))];
        await stream.ReadExactlyAsync(content, cancellationToken).ConfigureAwait(false);
        return new WorkerFrame((WorkerFrameKind)header[0], content);
    }
}

/// <summary>What a frame holds.</summary>
internal enum WorkerFrameKind : byte
{
    /// <summary>A <see cref="WorkerRequest"/>.</summary>
    Request,

    /// <summary>A table, as <c>SqlTable</c> reads it.</summary>
    Table,

    /// <summary>Why the query failed, as text in UTF-8.</summary>
    Failure,

    /// <summary>What the query reads, see <see cref="QueryAnalysis"/>.</summary>
    Analysis,

    /// <summary>
    /// The files with the rows of <see cref="WorkerRequest.StoreAs"/>, as a JSON list of paths: one, or one for each bucket. They belong to the silo, which deletes them.
    /// </summary>
    Stored,

    /// <summary>The query was not run: it reads tables that may be views, whose names these are, one a line.</summary>
    Names,
}
