using System.Text.Json;
using Cluster.Shared;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Sql.Parts;

/// <summary>Row files kept by this silo. They are unlinked, so the OS frees them when the silo exits, even in a crash.</summary>
internal sealed class HeldRows : IDisposable
{
    /// <summary>The maximum bytes of a file per message.</summary>
    private const int PieceBytes = 4 << 20;

    private readonly SafeFileHandle[] _files;

    private HeldRows(SafeFileHandle[] files) => (_files, Bytes) = (files, [.. files.Select(RandomAccess.GetLength)]);

    /// <summary>The length of each file.</summary>
    public IReadOnlyList<long> Bytes { get; }

    /// <summary>Takes ownership of the files that a worker has stored.</summary>
    /// <param name="answer">Its answer, see <see cref="Cluster.Sql.Protocol.WorkerFrameKind.Stored"/>.</param>
    public static HeldRows Take(byte[] answer)
    {
        var paths = JsonSerializer.Deserialize<string[]>(answer)!;
        var rows = new HeldRows(Array.ConvertAll(paths, ScratchFile.Adopt));
        Disk.DeleteFolder(Path.GetDirectoryName(paths[0])!);
        return rows;
    }

    /// <summary>Reads a chunk at an offset. Returns an empty array at the end of the file.</summary>
    public async Task<byte[]> ReadAsync(int file, long from)
    {
        var piece = new byte[Math.Clamp(Bytes[file] - from, 0, PieceBytes)];
        for (var read = 0; read < piece.Length;)
            read += await RandomAccess.ReadAsync(_files[file], piece.AsMemory(read), from + read);

        return piece;
    }

    public void Dispose()
    {
        foreach (var file in _files)
            file.Dispose();
    }
}
