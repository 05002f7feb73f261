using System.Runtime.InteropServices;

namespace Cluster;

/// <summary>
/// The clock for lease expiry. Its timestamps include time in which the machine was suspended: a holder that resumes must see that its
/// lease has expired, because other processes rely on that. <see cref="TimeProvider.System"/> excludes this time on Linux and macOS.
/// </summary>
internal sealed partial class LeaseClock : TimeProvider
{
    // The clock IDs of clock_gettime(2) on Linux and macOS, respectively.
    private const int BootTime = 7;
    private const int MonotonicRaw = 4;
    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static readonly int Clock = OperatingSystem.IsMacOS() ? MonotonicRaw : BootTime;
    private static readonly LeaseClock Instance = new();

    private LeaseClock()
    {
    }

    public override long TimestampFrequency => NanosecondsPerSecond;

    /// <summary>Returns the clock to use for leases. A custom time provider is returned unchanged.</summary>
    public static TimeProvider For(TimeProvider time)
    {
        // On Windows, the system clock already includes suspended time.
        var omitsSuspendedTime = OperatingSystem.IsLinux() || OperatingSystem.IsMacOS();
        return time == System && omitsSuspendedTime ? Instance : time;
    }

    /// <summary>
    /// Returns the delay until the next expiry check, given the remaining lease time. Timers pause while the machine is suspended, so the
    /// delay is at most a second.
    /// </summary>
    public static TimeSpan NextCheckDelay(TimeSpan left) =>
        left <= TimeSpan.Zero ? TimeSpan.Zero : left < CheckInterval ? left : CheckInterval;

    public override long GetTimestamp()
    {
        if (GetTime(Clock, out var time) != 0)
        {
            throw new PlatformNotSupportedException(
                "Locks with leases need a clock that counts the time for which the machine was suspended; "
                + "this system refuses clock_gettime with CLOCK_BOOTTIME.");
        }
        return (time.Seconds * NanosecondsPerSecond) + time.Nanoseconds;
    }

    // Called for every lock acquisition. It neither blocks nor calls back, so it needs no GC transition.
    [SuppressGCTransition]
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetTime(int clock, out TimeSpecification time);

    /// <summary><c>struct timespec</c>, whose fields are pointer-sized.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpecification
    {
        public nint Seconds;
        public nint Nanoseconds;
    }
}
