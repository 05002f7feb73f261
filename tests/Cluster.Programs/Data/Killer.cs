using System.Runtime.InteropServices;

namespace Cluster.Programs.Data;

/// <summary>The ways in which a user's function can end its process, or keep it busy for ever.</summary>
public enum Killer
{
    Recursion,
    Exit,
    NativeCrash,
    Allocation,
    NativeAllocation,
    Loop,
}

internal static class Killers
{
    public static int Run(Killer killer, int number)
    {
        List<byte[]> kept = [];
        while (killer != Killer.Recursion)
        {
            if (killer == Killer.Exit)
                Environment.Exit(3);
            else if (killer == Killer.NativeCrash)
                Marshal.WriteInt64(unchecked((nint)0x7000_0000_0000), 1);
            else if (killer == Killer.Allocation)
                kept.Add(new byte[1 << 16]);
            else if (killer == Killer.NativeAllocation)
                Marshal.Copy(new byte[1 << 20], 0, Marshal.AllocHGlobal(1 << 20), 1 << 20);
            else
                Thread.Sleep(10);
        }

        return Depth(number);
    }

    /// <summary>What the error of the killer's job must contain.</summary>
    public static string[] Evidence(Killer killer) => killer switch
    {
        Killer.Recursion => ["Stack overflow", "Killers.Depth"],
        Killer.Exit => ["exit code was 3"],
        Killer.NativeCrash => ["AccessViolationException", "Killers.Run"],
        _ => ["out of memory", "MiB"],
    };

    private static int Depth(int number) => number == 0 ? 0 : 1 + Depth(number + 1) + Depth(number - 1);
}
