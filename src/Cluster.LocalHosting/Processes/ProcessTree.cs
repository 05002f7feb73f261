using System.Diagnostics;
using System.Text;

namespace Cluster.LocalHosting.Processes;

/// <summary>Finds and ends processes that are no direct children of this one.</summary>
internal static class ProcessTree
{
    /// <summary>Ends processes with all of their descendants. Those that have ended already are left out.</summary>
    public static void Kill(IEnumerable<int> ids)
    {
        foreach (var id in ids)
        {
            try
            {
                using var process = Process.GetProcessById(id);
                process.Kill(entireProcessTree: true);
            }
            catch (Exception e) when (e is ArgumentException or InvalidOperationException or AggregateException)
            {
                // It ended before its turn, perhaps as a descendant of the one before.
            }
        }
    }

    /// <summary>
    /// All processes whose environment, as it was when they started, holds <c>name=value</c>; this one is left out. None on macOS, which
    /// does not show it.
    /// </summary>
    public static IReadOnlyList<int> FindByEnvironment(string name, string value)
    {
        var entry = Encoding.UTF8.GetBytes($"\0{name}={value}\0");
        return
        [
            .. Process.GetProcesses().Select(process => process.Id)
                .Where(id => id != Environment.ProcessId && Read(id, "environ").AsSpan().IndexOf(entry) >= 0),
        ];
    }

    /// <summary>
    /// When a process started, as the system counts it, or null when there is none. On Linux that is since the start of the machine, which
    /// no change of its clock moves.
    /// </summary>
    public static string? StartOf(int id)
    {
        if (OperatingSystem.IsLinux())
        {
            // "12 (name, which may hold spaces and brackets) S 1 ...": the start is the twentieth field after the name.
            var status = Encoding.UTF8.GetString(Read(id, "stat"));
            return status.Length == 0 ? null : status[(status.LastIndexOf(')') + 2)..].Split(' ')[19];
        }

        try
        {
            using var process = Process.GetProcessById(id);
            return process.StartTime.Ticks.ToString();
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>
    /// A file of <c>/proc</c> after a zero byte, as between the entries of an environment; empty for a process that ended meanwhile or that
    /// belongs to someone else.
    /// </summary>
    private static byte[] Read(int id, string file)
    {
        try
        {
            return [0, .. File.ReadAllBytes($"/proc/{id}/{file}")];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
