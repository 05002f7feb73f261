using System.Text.Json;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Sql.Parts;

/// <summary>
/// Files of rows that this silo keeps. They have no names any more, so the system removes them when the silo ends, however it does.
/// </summary>
internal sealed class HeldRows : IDisposable
{
    /// <summary>As much of a file as travels in one message.</summary>
    private const int PieceBytes = 4 << 20;

    private readonly SafeFileHandle[] _files;

    private HeldRows(SafeFileHandle[] files) => (_files, Bytes) = (files, [.. files.Select(RandomAccess.GetLength)]);

    /// <summary>The length of each file.</summary>
    public IReadOnlyList<long> Bytes { get; }

    /// <summary>Takes over what a worker has stored.</summary>
    /// <param name="answer">Its answer, see <see cref="Cluster.Sql.Protocol.WorkerFrameKind.Stored"/>.</param>
    public static HeldRows Take(byte[] answer)
    {
        var paths = JsonSerializer.Deserialize<string[]>(answer)!;
        var rows = new HeldRows(
        [
            .. paths.Select(path => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete, options: FileOptions.Asynchronous))
        ]);
        Directory.Delete(Path.GetDirectoryName(paths[0])!, recursive: true);
        return rows;
    }

    /// <summary>Some bytes from a place on; none at the end of the file.</summary>
    public async Task<byte[]> ReadAsync(int file, long from)
    {
        var piece = new byte[Math.Clamp(Bytes[file] - from, 0, PieceBytes)];
        for (var read = 0; read < piece.Length;)
        {
            read += await RandomAccess.ReadAsync(_files[file], piece.AsMemory(read), from + read);
        }

        return piece;
    }

    public void Dispose()
    {
        foreach (var file in _files)
        {
            file.Dispose();
        }
    }
}
