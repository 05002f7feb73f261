using System.Globalization;
using System.Runtime.InteropServices;

namespace Cluster.Benchmarks.Measuring;

/// <summary>
/// The processor time of this process and its descendants, including the peers' servers. Unlike throughput, it does not depend on other
/// load on the machine.
/// </summary>
internal static class ProcessorTime
{
    private const int Parent = 1, EndedChildrenUser = 13, EndedChildrenKernel = 14;

    /// <summary>The sum so far, for this process unless others are given; null where there is no <c>/proc</c>.</summary>
    public static TimeSpan? OfFamily(params IReadOnlyList<int> roots) =>
        OperatingSystem.IsLinux() ? OfFamilies(roots.DefaultIfEmpty(Environment.ProcessId)).Aggregate((sum, time) => sum + time) : null;

    /// <summary>The time so far of each process with its descendants, including those that have ended.</summary>
    public static TimeSpan[] OfFamilies(IEnumerable<int> roots)
    {
        var all = Directory.EnumerateDirectories("/proc").Select(Read).OfType<(int Id, int Parent, TimeSpan Ended)>()
            .ToDictionary(process => process.Id);
        var children = all.Values.ToLookup(process => process.Parent, process => process.Id);
        return [.. roots.Select(Sum)];

        TimeSpan Sum(int id) => children[id].Aggregate(Of(id) + all.GetValueOrDefault(id).Ended, (sum, child) => sum + Sum(child));
    }

    /// <summary>
    /// Reads a process's CPU clock, which has nanosecond resolution. Returns zero if the process has exited. <c>/proc</c> is too coarse:
    /// its 10 ms tick is as long as a small query.
    /// </summary>
    private static TimeSpan Of(int process) =>
        FindClock(process, out var clock) == 0 && ReadClock(clock, out var time) == 0
            ? TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromTicks(time.Nanoseconds / TimeSpan.NanosecondsPerTick)
            : TimeSpan.Zero;

    private static (int Id, int Parent, TimeSpan Ended)? Read(string folder)
    {
        if (!int.TryParse(Path.GetFileName(folder), out var id))
            return null;

        try
        {
            // Skip the program's name, which is in parentheses and may contain any character.
            var line = File.ReadAllText(Path.Combine(folder, "stat"));
            var fields = line[(line.LastIndexOf(')') + 2)..].Split(' ');
            return (id, (int)Field(Parent), TimeSpan.FromMilliseconds(10 * (Field(EndedChildrenUser) + Field(EndedChildrenKernel))));

            long Field(int index) => long.Parse(fields[index], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The process has exited.
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "clock_getcpuclockid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int FindClock(int process, out int clock);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ReadClock(int clock, out ClockTime time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ClockTime(nint Seconds, nint Nanoseconds);
}
