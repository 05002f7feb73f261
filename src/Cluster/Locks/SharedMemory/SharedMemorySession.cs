using System.Globalization;
using Cluster.Locks.Local;
using Cluster.Shared;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Locks.SharedMemory;

/// <summary>
/// One provider's registration in a lock folder. A session has a number that is never reused, and locks the byte at that offset in the
/// sessions file. The kernel releases that lock however the process exits, so other processes detect the exit immediately and reliably.
/// Process IDs would not work, because they are reused and are meaningless across containers.
/// </summary>
internal sealed class SharedMemorySession : IDisposable
{
    private const int EpochBits = 40;
    private const int NumberBits = 32;

    // The layout of the sessions file: the last session number issued, then the futex words (bells). Sessions that share a bell only cause
    // each other spurious wake-ups.
    private const int NewestNumber = 0;
    private const int FirstBell = 8;
    private const int Bells = 256;
    private const int WordsPerCacheLine = 8;

    /// <summary>The byte that is locked while the epoch is read or advanced. No session has this number.</summary>
    private const long BeginningOfEpochs = 0;

    private readonly string _path;
    private readonly SafeFileHandle _file;
    private readonly MappedFile _words;

    public SharedMemorySession(string folder)
    {
        _path = Path.Combine(folder, "sessions");
        _words = new MappedFile(_path, FirstBell + (Bells * WordsPerCacheLine));
        _file = Open();

        LinuxCalls.Lock(_file, BeginningOfEpochs);
        var epoch = ReadOrBeginEpoch(folder);
        LinuxCalls.Unlock(_file, BeginningOfEpochs);

        Floor = epoch << EpochBits;
        Number = (epoch << NumberBits) + _words.Increment(NewestNumber);
        if (!LinuxCalls.TryLock(_file, Number))
        {
            throw new ClusterException(
                $"The session {Number} of {_path} exists already: the file has been replaced while processes were using it.");
        }
    }

    /// <summary>Exceeds all tokens issued before this boot, provided that no lock is granted 2^40 times in one boot.</summary>
    public long Floor { get; }

    public long Number { get; }

    /// <summary>Whether a session's process exists. A paused process (SIGSTOP) counts as alive.</summary>
    public bool IsAlive(long session) => session == Number || LinuxCalls.IsLocked(_file, session);

    /// <summary>Blocks the thread in the kernel until a session's process has exited.</summary>
    public void WaitForDeath(long session)
    {
        // Use a separate handle, so that a blocked call cannot keep this session's own byte locked.
        using var file = Open();
        LinuxCalls.WaitUntilUnlocked(file, session);
    }

    /// <summary>Wakes the threads that sleep on a session's futex.</summary>
    public unsafe void Wake(long session)
    {
        _words.Increment(Bell(session));
        LinuxCalls.Wake(_words.LowerHalf(Bell(session)));
    }

    /// <summary>Reads this session's wake-up counter.</summary>
    public int ReadWakeCount() => unchecked((int)_words.Read(Bell(Number)));

    /// <summary>Sleeps until the wake-up counter changes or the timeout elapses.</summary>
    public unsafe void Sleep(int rung, TimeSpan atMost) => LinuxCalls.Wait(_words.LowerHalf(Bell(Number)), rung, atMost);

    public void Dispose()
    {
        _file.Dispose();
        _words.Dispose();
    }

    private static int Bell(long session) => FirstBell + (int)(session % Bells * WordsPerCacheLine);

    private static long ReadOrBeginEpoch(string folder)
    {
        var path = Path.Combine(folder, "epoch");
        var boot = ProcessIdentity.BootOfThisMachine();
        var epoch = 0L;
        if (File.Exists(path))
        {
            if (File.ReadAllText(path).Split(' ', StringSplitOptions.TrimEntries) is not [var number, var of]
                || !long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out epoch))
            {
                throw new ClusterException(
                    $"{path} should hold a number and the machine's boot ID. "
                    + $"Put a number there that is greater than the one before, or delete the whole folder if tokens may start over.");
            }

            if (of == boot)
                return epoch;
        }

        epoch++;
        var made = path + ".new";
        using (var file = new FileStream(made, FileMode.Create, FileAccess.Write))
        {
            file.Write(System.Text.Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{epoch} {boot}\n")));
            Disk.Flush(file);
        }

        Disk.Replace(made, path);
        Disk.FlushFolder(folder);
        return epoch;
    }

    private SafeFileHandle Open() => Disk.OpenShared(_path, FileMode.Open, FileAccess.ReadWrite);
}
