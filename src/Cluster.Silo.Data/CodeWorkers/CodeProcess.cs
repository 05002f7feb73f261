using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Text.Json;

namespace Cluster.Silo.Compute;

/// <summary>
/// The process of one code worker: the silo's own program, which <see cref="StartupHook"/> diverts before its <c>Main</c>. So it has the
/// same assemblies as the silo. It exits when its standard input closes, and never outlives the silo.
/// </summary>
internal sealed class CodeProcess : IDisposable
{
    /// <summary>The exit code of a worker that has lost its silo's gateway.</summary>
    public const int Disconnected = 69;

    /// <summary>The runtime also writes this when it cannot continue.</summary>
    public const string OutOfMemory = "Out of memory.";

    private const int ReportLines = 10;

    private static readonly string[] LastWords =
        ["Stack overflow", "Unhandled exception", "Fatal error", "Process terminated", OutOfMemory];

    private static readonly string[] HiddenLines =
        ["at System.", "at Cluster.Silo.", "at Cluster.Data.", "at Cluster.Streams.", "at Cluster.Learning.", "---", "Repeat"];

    private readonly TaskCompletionSource<ICodeWorker> _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<string> _report = [];
    private readonly Process _process;

    /// <exception cref="System.ComponentModel.Win32Exception">The program cannot be started.</exception>
    public CodeProcess(WorkerSettings settings)
    {
        var program = Environment.ProcessPath!;
        var isHosted = Path.GetFileNameWithoutExtension(program).Equals("dotnet", StringComparison.OrdinalIgnoreCase);
        var start = new ProcessStartInfo(program, isHosted ? [Assembly.GetEntryAssembly()!.Location, "--code-worker"] : ["--code-worker"])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            CreateNoWindow = true,
        };
        start.Environment[StartupHook.Variable] = typeof(StartupHook).Assembly.GetName().Name;
        start.Environment["DOTNET_GCHeapHardLimit"] = MemoryShares.Current.WorkerHeap.ToString("X", CultureInfo.InvariantCulture);
        if (MissingCultures.Warning is not null)
            start.Environment["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1";

        Key = settings.Key;
        _process = Process.Start(start)!;
        Ended = Task.Run(() => RunAsync(settings));
    }

    public Guid Key { get; }

    public Task<ICodeWorker> Joined => _joined.Task;

    /// <summary>Completes with the cause of the process's end, or with null if the silo or the network ended it.</summary>
    public Task<string?> Ended { get; }

    /// <summary>Whether the silo has ended the process without a fault of its work.</summary>
    public bool IsRetired { get; private set; }

    public bool TookTooMuch { get; private set; }

    public void Join(ICodeWorker worker) => _joined.TrySetResult(worker);

    /// <summary>The memory that only this process uses, or 0 once it has ended.</summary>
    public long MeasureMemory()
    {
        try
        {
            if (!OperatingSystem.IsLinux())
            {
                _process.Refresh();
                return _process.WorkingSet64;
            }

            // The working set includes the files that it shares with the silo.
            const string Own = "RssAnon:";
            var line = File.ReadLines($"/proc/{_process.Id}/status").FirstOrDefault(one => one.StartsWith(Own, StringComparison.Ordinal));
            return line is null ? 0 : long.Parse(line.AsSpan()[Own.Length..^"kB".Length], CultureInfo.InvariantCulture) << 10;
        }
        catch (Exception e) when (e is IOException or InvalidOperationException)
        {
            return 0;
        }
    }

    public void KillForMemory()
    {
        TookTooMuch = true;
        _process.Kill();
    }

    public void Retire()
    {
        IsRetired = true;
        _process.Kill();
    }

    public void Dispose() => _process.Dispose();

    private async Task<string?> RunAsync(WorkerSettings settings)
    {
        var errors = Task.Factory.StartNew(ReadErrors, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            await _process.StandardInput.BaseStream.WriteAsync((byte[])[.. JsonSerializer.SerializeToUtf8Bytes(settings), (byte)'\n']);
            await _process.StandardInput.BaseStream.FlushAsync();
        }
        catch (IOException)
        {
            // The process has ended already, and its exit code says why.
        }

        await _process.WaitForExitAsync();

        // A program that the user's code has started may keep the pipe open.
        await errors.WaitAsync(TimeSpan.FromSeconds(1)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_report)
            return IsRetired ? null : Explain(_process.ExitCode, string.Join('\n', _report));
    }

    private string? Explain(int exitCode, string report)
    {
        if (!Joined.IsCompleted)
            return $"The silo's code worker did not start (exit code {exitCode}). {report}".TrimEnd();

        if (TookTooMuch || report.Contains(OutOfMemory, StringComparison.Ordinal))
        {
            var stack = string.Concat(_report.Where(line => line.StartsWith("at ", StringComparison.Ordinal)).Select(line => $"\n{line}"));
            return $"It ran out of memory, of which uploaded code has {MemoryShares.Current.WorkerHeap >> 20:N0} MiB on this silo. "
                + $"Keep less in keys, groups and state, add silos, or give each silo more memory.{stack}";
        }

        if (report.Length > 0)
            return report;

        return exitCode == Disconnected ? null : $"The exit code was {exitCode}, as from Environment.Exit, a native crash or a kill.";
    }

    /// <summary>Passes on what the process writes, and keeps the beginning of the runtime's last message.</summary>
    private void ReadErrors()
    {
        while (_process.StandardError.ReadLine() is { } line)
        {
            Console.Error.WriteLine(line);
            var text = line.Trim();
            lock (_report)
            {
                var begins = Array.Exists(LastWords, words => text.StartsWith(words, StringComparison.Ordinal));
                if (begins && _report.Count > 1)
                    _report.Clear();

                var isWanted = begins || _report.Count > 0 || !Joined.IsCompleted;
                var isRepeated = text.Length == 0 || _report.Contains(text);
                var isHidden = isRepeated || Array.Exists(HiddenLines, start => text.StartsWith(start, StringComparison.Ordinal));
                if (isWanted && !isHidden && _report.Count < ReportLines)
                    _report.Add(text);
            }
        }
    }
}
