namespace Cluster.Formats;

/// <summary>A base class for read-only streams.</summary>
internal abstract class ReadStream : ForwardStream
{
    public override bool CanRead => true;

    public abstract override int Read(Span<byte> buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
}
