using System.Runtime.InteropServices;

namespace Cluster.Query;

/// <summary>Lets DuckDB open paths of more than 260 characters on Windows, as .NET can.</summary>
/// <remarks>
/// DuckDB passes paths on as they are. Windows then allows long ones only if an administrator has set LongPathsEnabled, which sets a flag
/// in each new process. This class sets that flag for the worker alone, as the runtime of Go does for every program.
/// </remarks>
internal static partial class LongPaths
{
    private const int FlagsOffset = 3;
    private const byte IsLongPathAware = 0x80;

    public static void Allow()
    {
        if (!OperatingSystem.IsWindowsVersionAtLeast(10, 0, 15063))
            return;

        var block = ProcessBlock();
        Marshal.WriteByte(block, FlagsOffset, (byte)(Marshal.ReadByte(block, FlagsOffset) | IsLongPathAware));
    }

    [LibraryImport("ntdll", EntryPoint = "RtlGetCurrentPeb")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial nint ProcessBlock();
}
