using System.IO.MemoryMappedFiles;
using Cluster.Shared;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Locks.SharedMemory;

/// <summary>A memory-mapped file of 64-bit words, shared by all processes that map it.</summary>
internal sealed unsafe class MappedFile : SharedWords, IDisposable
{
    private const int WordSize = sizeof(long);

    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _view;
    private readonly byte* _start;

    /// <summary>
    /// Opens a file, or atomically creates it filled with zeros. A crash during creation leaves at most a temporary file.
    /// </summary>
    public MappedFile(string path, int words)
    {
        if (!File.Exists(path))
            Create(path, words);
        var stream = new FileStream(Disk.OpenShared(path, FileMode.Open, FileAccess.ReadWrite), FileAccess.ReadWrite);
        if (stream.Length < words * WordSize)
        {
            var length = stream.Length;
            stream.Dispose();
            throw new ClusterException(
                $"{path} has {length} bytes where {words * WordSize} were expected: "
                + $"it belongs to another program or version.");
        }

        _file = MemoryMappedFile.CreateFromFile(
            stream, null, 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: false);
        _view = _file.CreateViewAccessor(0, words * WordSize);
        _view.SafeMemoryMappedViewHandle.AcquirePointer(ref _start);
    }

    public override long Read(int word) => Volatile.Read(ref At(word));

    public override void Write(int word, long value) => Interlocked.Exchange(ref At(word), value);

    public override bool TryReplace(int word, long from, long to) => Interlocked.CompareExchange(ref At(word), to, from) == from;

    public override long Increment(int word) => Interlocked.Increment(ref At(word));

    /// <summary>The address of a word's low 32 bits, for use as a futex.</summary>
    public int* LowerHalf(int word) => (int*)(_start + (word * WordSize));

    public void Dispose()
    {
        _view.SafeMemoryMappedViewHandle.ReleasePointer();
        _view.Dispose();
        _file.Dispose();
    }

    private static void Create(string path, int words)
    {
        // Write the zeros instead of setting the length: touching a page of a sparse file on a full disk would kill the process.
        var folder = Path.GetDirectoryName(path)!;
        var made = Path.Combine(folder, $".{Guid.NewGuid():N}.new");
        File.WriteAllBytes(made, new byte[words * WordSize]);

        // Without a lock, the second of two processes could replace the file that the first has mapped, and each would hold the lock
        // in a memory of its own.
        using var gate = File.OpenHandle(
            Path.Combine(folder, ".creating"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        LinuxCalls.Lock(gate, 0);
        if (File.Exists(path))
            Disk.Delete(made); // another process was faster
        else
            Disk.Replace(made, path);
        LinuxCalls.Unlock(gate, 0);
    }

    private ref long At(int word) => ref *(long*)(_start + (word * WordSize));
}
