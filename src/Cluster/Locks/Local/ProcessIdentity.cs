using System.Globalization;
using System.Runtime.InteropServices;

namespace Cluster.Locks.Local;

/// <summary>
/// Uniquely identifies a process. Process IDs are reused, so the identity includes the start time, boot ID and PID namespace.
/// </summary>
internal sealed record ProcessIdentity(string Host, string? Boot, string? PidNamespace, int Pid, long? Started)
{
    private const int NoSuchProcess = 3;

    public static ProcessIdentity Own { get; } = OperatingSystem.IsLinux()
        ? new(Environment.MachineName, BootOfThisMachine(), OwnPidNamespace(), Environment.ProcessId, ReadStat(Environment.ProcessId)
            ?.Started)
        : new(Environment.MachineName, null, null, Environment.ProcessId, null);

    /// <summary>
    /// Whether the process is known to have exited. Always false for another machine or container, and on systems other than Linux.
    /// </summary>
    public bool IsSurelyDead
    {
        get
        {
            var isIdentified = Boot is not null && PidNamespace is not null;
            if (!isIdentified || Boot != Own.Boot || PidNamespace != Own.PidNamespace)
                return false;

            // A missing /proc entry proves nothing, because /proc may hide other users' processes.
            if (Kill(Pid, 0) != 0 && Marshal.GetLastPInvokeError() == NoSuchProcess)
                return true;
            if (ReadStat(Pid) is not { } stat)
                return false;

            var isPidReused = Started is not null && stat.Started != Started;
            return stat.IsZombie || isPidReused;
        }
    }

    /// <summary>Returns the boot ID, which changes on every reboot. Linux only.</summary>
    public static string BootOfThisMachine() => File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();

    private static string? OwnPidNamespace() => new FileInfo("/proc/self/ns/pid").LinkTarget;

    private static (bool IsZombie, long Started)? ReadStat(int pid)
    {
        try
        {
            // The command in parentheses may contain any character. The text after it starts with the third field.
            var stat = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/stat"));
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            var threads = int.Parse(fields[17], CultureInfo.InvariantCulture);
            return (fields[0] is "Z" or "X" && threads <= 1, long.Parse(fields[19], CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // the process just exited, or access is denied
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Kill(int pid, int signal);
}
