namespace Cluster.Learning.Protocol;

/// <summary>Splits and reassembles payloads that are too large for one message.</summary>
internal static class Pieces
{
    /// <summary>The piece that starts at an offset.</summary>
    public static byte[] At(ReadOnlySpan<byte> all, int offset, int size) =>
        all.Slice(offset, Math.Min(size, all.Length - offset)).ToArray();

    /// <summary>Reads all pieces in order. Returns null if the sender no longer has one of them.</summary>
    public static async Task<byte[]?> ReadAsync(int length, Func<int, Task<byte[]?>> read)
    {
        var all = new byte[length];
        for (var offset = 0; offset < length;)
        {
            // Grain services call this too, and their calls must stay on their scheduler.
            if (await read(offset).ConfigureAwait(TaskScheduler.Current != TaskScheduler.Default) is not { } piece)
                return null;
            piece.CopyTo(all, offset);
            offset += piece.Length;
        }

        return all;
    }
}
