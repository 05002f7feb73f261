using System.ComponentModel;
using System.Diagnostics;

namespace Cluster.Benchmarks.Measuring;

/// <summary>Counts the fsync and fdatasync calls of the given processes with <c>perf stat</c>.</summary>
internal sealed class DiskSyncs(Process perf) : IDisposable
{
    /// <summary>Returns null if perf is not installed or may not read tracepoints.</summary>
    public static async Task<DiskSyncs?> TryStartAsync(int[] processes, CancellationToken cancellationToken)
    {
        // perf counts for as long as its command runs. This one prints a line, and ends when its input is closed.
        string[] arguments = ["stat", "-x,", "-e", "syscalls:sys_enter_f*sync", "-p", string.Join(',', processes), "sh", "-c", "echo; cat"];
        Process perf;
        try
        {
            perf = Process.Start(new ProcessStartInfo("perf", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        }
        catch (Win32Exception)
        {
            return null;
        }

        if (await perf.StandardOutput.ReadLineAsync(cancellationToken) is not null)
            return new DiskSyncs(perf);
        perf.Dispose();
        return null;
    }

    public async Task<long> StopAsync(CancellationToken cancellationToken)
    {
        perf.StandardInput.Close();
        var lines = (await perf.StandardError.ReadToEndAsync(cancellationToken)).Split('\n');
        return lines.Sum(line => long.TryParse(line.Split(',')[0], out var count) ? count : 0);
    }

    public void Dispose()
    {
        perf.StandardInput.Close();
        perf.Dispose();
    }
}
