using System.IO.MemoryMappedFiles;
using System.Text;
using Cluster.Locks.SharedMemory;

namespace Cluster.Load;

/// <summary>Races other processes for new locks, and keeps those that it wins.</summary>
internal static class LockRace
{
    /// <summary>Prints a 1 (won) or a 0 for each name. The processes synchronize through the file <c>barrier</c> in the folder.</summary>
    public static async Task RunAsync(string folder, int names, int processes)
    {
        using var stream = new FileStream(Path.Combine(folder, "barrier"), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        using var file = MemoryMappedFile.CreateFromFile(
            stream, null, 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: true);
        using var barrier = file.CreateViewAccessor();
        var locks = new SharedMemoryLocks(Path.Combine(folder, "locks"));
        var held = new List<object?>();
        var wins = new StringBuilder();
        for (var name = 0; name < names; name++)
        {
            var race = locks.CreateLock($"race-{name}");
            Meet(barrier, (name + 1) * processes);
            held.Add(await race.TryAcquireAsync());
            wins.Append(held[^1] is null ? '0' : '1');
        }

        // A process that ends releases its locks, which the others could then take.
        Meet(barrier, (names + 1) * processes);
        Console.WriteLine(wins);
        GC.KeepAlive(held);
    }

    /// <summary>Spins, since the race is decided within microseconds.</summary>
    private static unsafe void Meet(MemoryMappedViewAccessor barrier, int arrivals)
    {
        ref var arrived = ref *(int*)barrier.SafeMemoryMappedViewHandle.DangerousGetHandle();
        Interlocked.Increment(ref arrived);
        for (var spins = 1L; Volatile.Read(ref arrived) < arrivals; spins++)
        {
            if (spins % 1_000_000 == 0)
                Thread.Yield();
        }
    }
}
