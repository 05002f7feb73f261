using System.Runtime.InteropServices;

namespace Cluster;

/// <summary>
/// The system's clock for whoever judges a lease. Its timestamps count the time for which the machine was suspended: a holder that wakes up
/// must find that its lease has ended, since others have counted on that. <see cref="TimeProvider.System"/> leaves that time out on Linux
/// and macOS.
/// </summary>
internal sealed partial class LeaseClock : TimeProvider
{
    // clock_gettime(2) of Linux and of macOS.
    private const int BootTime = 7;
    private const int MonotonicRaw = 4;
    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private static readonly int Clock = OperatingSystem.IsMacOS() ? MonotonicRaw : BootTime;
    private static readonly LeaseClock Instance = new();

    private LeaseClock()
    {
    }

    public override long TimestampFrequency => NanosecondsPerSecond;

    /// <summary>
    /// The clock to judge leases by, given the one that a program was set up with: another one than the system's stays as it is.
    /// </summary>
    public static TimeProvider For(TimeProvider time) =>
        // the system's counts suspended time on Windows
        time == System && (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) ? Instance : time;

    /// <summary>
    /// How long a timer is to run that tells of a lease's end, given what is left of the lease. Timers stand still while the machine is
    /// suspended, so the clock is looked at again after a second at most.
    /// </summary>
    public static TimeSpan NextLook(TimeSpan left) => left <= TimeSpan.Zero ? TimeSpan.Zero : left < LookEvery ? left : LookEvery;

    public override long GetTimestamp()
    {
        if (GetTime(Clock, out var time) != 0)
            throw new PlatformNotSupportedException(
                "Locks with leases need a clock that counts the time for which the machine was suspended; "
                + "this system refuses clock_gettime with CLOCK_BOOTTIME.");
        return (time.Seconds * NanosecondsPerSecond) + time.Nanoseconds;
    }

    // Read for every lock that is taken: it neither blocks nor calls back, so the garbage collector need not hear of it.
    [SuppressGCTransition]
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetTime(int clock, out TimeSpecification time);

    /// <summary><c>struct timespec</c>, whose fields are as wide as an address.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpecification
    {
        public nint Seconds;
        public nint Nanoseconds;
    }
}
