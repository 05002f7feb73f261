using System.Buffers.Binary;
using System.Text.Json;

namespace Cluster.Sql.Protocol;

/// <summary>
/// The frames between a silo and its query worker, on the worker's standard input and output: a kind, the length as four bytes (little
/// endian), the content. The silo sends one request and waits for its answer before it sends the next.
/// </summary>
internal readonly record struct WorkerFrame(WorkerFrameKind Kind, byte[] Content)
{
    private const int HeaderBytes = 5;

    /// <summary>Content up to this size shares one write with the header, so that the reader wakes up once.</summary>
    private const int SmallBytes = 32 << 10;

    /// <summary>Warnings about the input files. They are sent in a separate frame before this one.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    public async Task WriteAsync(Stream stream, CancellationToken cancellationToken)
    {
        foreach (var piece in Pieces())
            await stream.WriteAsync(piece, cancellationToken).ConfigureAwait(false);

        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The worker uses blocking I/O, so that it needs no thread pool.</summary>
    public void Write(Stream stream)
    {
        foreach (var piece in Pieces())
            stream.Write(piece);

        stream.Flush();
    }

    /// <summary>Reads the next frame.</summary>
    /// <exception cref="EndOfStreamException">The other process closed the stream.</exception>
    public static async Task<WorkerFrame> ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var header = new byte[HeaderBytes];
        await stream.ReadExactlyAsync(header, cancellationToken).ConfigureAwait(false);
        var frame = Announced(header);
        await stream.ReadExactlyAsync(frame.Content, cancellationToken).ConfigureAwait(false);
        return frame.Kind == WorkerFrameKind.Warnings
            ? await ReadAsync(stream, cancellationToken).ConfigureAwait(false) with
            {
                Warnings = JsonSerializer.Deserialize<string[]>(frame.Content),
            }
            : frame;
    }

    /// <inheritdoc cref="ReadAsync"/>
    public static WorkerFrame Read(Stream stream)
    {
        var header = new byte[HeaderBytes];
        stream.ReadExactly(header);
        var frame = Announced(header);
        stream.ReadExactly(frame.Content);
        return frame;
    }

    private static WorkerFrame Announced(byte[] header) =>
        new((WorkerFrameKind)header[0], new byte[BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(1))]);

    private byte[][] Pieces()
    {
        var header = new byte[HeaderBytes];
        header[0] = (byte)Kind;
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(1), Content.Length);
        byte[][] pieces = Content.Length <= SmallBytes ? [[.. header, .. Content]] : [header, Content];
        return Warnings is { Count: > 0 }
            ? [.. new WorkerFrame(WorkerFrameKind.Warnings, JsonSerializer.SerializeToUtf8Bytes(Warnings)).Pieces(), .. pieces]
            : pieces;
    }
}

/// <summary>The type of a frame's content.</summary>
internal enum WorkerFrameKind : byte
{
    /// <summary>A <see cref="WorkerRequest"/>.</summary>
    Request,

    /// <summary>A table, as <c>SqlTable</c> reads it.</summary>
    Table,

    /// <summary>Why the query failed, as text in UTF-8.</summary>
    Failure,

    /// <summary>A <see cref="QueryAnalysis"/>.</summary>
    Analysis,

    /// <summary>
    /// The files with the rows of <see cref="WorkerRequest.StoreAs"/>, as a JSON list of paths: one, or one for each bucket. They belong to
    /// the silo, which deletes them.
    /// </summary>
    Stored,

    /// <summary>The query was not run: the silo must first resolve these <see cref="QueryNames"/>.</summary>
    Names,

    /// <summary>The <see cref="WorkerFrame.Warnings"/> of the next frame, as a JSON list.</summary>
    Warnings,

    /// <summary>
    /// The running query needs the files of this <see cref="FileFetch"/>. The silo replies with an empty frame of this kind, or
    /// with a <see cref="Failure"/>.
    /// </summary>
    Fetch,
}
