using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Cluster.LocalHosting.Processes;

/// <summary>Finds and kills processes that need not be direct children of this one.</summary>
internal static class ProcessTree
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Kills processes and their descendants. Skips processes that have already exited.</summary>
    public static void Kill(IEnumerable<int> ids)
    {
        foreach (var id in ids)
        {
            try
            {
                using var process = Process.GetProcessById(id);
                process.Kill(entireProcessTree: true);

                // On Windows, a killed process keeps its files and ports for a moment.
                if (OperatingSystem.IsWindows())
                    process.WaitForExit(ExitTimeout);
            }
            catch (Exception e) when (e is ArgumentException or InvalidOperationException or AggregateException or Win32Exception)
            {
                // The process has already exited, perhaps as a descendant of an earlier one.
            }
        }
    }

    /// <summary>
    /// Finds the other processes whose initial environment contains <c>name=value</c>. Finds none outside Linux.
    /// </summary>
    public static IReadOnlyList<int> FindByEnvironment(string name, string value)
    {
        var entry = Encoding.UTF8.GetBytes($"\0{name}={value}\0");
        return !OperatingSystem.IsLinux() ? [] :
        [
            .. Process.GetProcesses().Select(process => process.Id)
                .Where(id => id != Environment.ProcessId && Read(id, "environ").AsSpan().IndexOf(entry) >= 0),
        ];
    }

    /// <summary>
    /// Returns a process's start time, or null if it does not exist. On Linux, the time counts from boot and is immune to clock changes.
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
            return process.StartTime.ToUniversalTime().Ticks.ToString();
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads a file of <c>/proc</c> and prepends a zero byte, the separator of environment entries. Returns an empty array if the process
    /// has exited or belongs to another user.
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
