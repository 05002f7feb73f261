using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Cluster.LocalHosting.Servers;

namespace Cluster.LocalHosting.Processes;

/// <summary>
/// A child process in its own session. Ctrl+C therefore reaches only the engine, which stops its children in order, and the child's whole
/// process group can be killed with it.
/// </summary>
internal sealed class ChildProcess
{
    /// <summary>
    /// Windows has no sessions or signals. There a child gets a hidden console, and is asked to stop by closing its standard input. The
    /// variable selects this on any system.
    /// </summary>
    private static readonly bool HasSignals =
        !OperatingSystem.IsWindows() && Environment.GetEnvironmentVariable("CLUSTER_NO_SIGNALS") != "1";

    /// <summary>
    /// A command prefix that starts a session and execs the program under the same process ID. macOS has Perl but no setsid.
    /// </summary>
    public static readonly string[] InNewSession = MachineServers.FindExecutable("setsid") is { } setsid
        ? [setsid]
        : ["/usr/bin/perl", "-MPOSIX=setsid", "-e", "setsid(); exec { $ARGV[0] } @ARGV or die qq($ARGV[0]: $!\\n);"];

    private static readonly TimeSpan OutputGrace = TimeSpan.FromSeconds(1);

    private readonly Process _process;

    private ChildProcess(Process process, Action<bool, string> onLine)
    {
        _process = process;
        Id = process.Id;
        Ended = WaitForEndAsync(onLine);
    }

    public int Id { get; }

    /// <summary>
    /// Completes with the exit code after the process has exited and its output has been read. A fatal signal gives 128 plus its number.
    /// </summary>
    public Task<int> Ended { get; }

    /// <summary>Starts a process and reads its output line by line.</summary>
    /// <param name="spec">The process to start.</param>
    /// <param name="onLine">Receives each line, with true for standard error. Each stream has its own thread.</param>
    /// <param name="keepInput">Whether standard input stays open until <see cref="CloseInput"/>.</param>
    /// <exception cref="CannotStartException">The process could not be started.</exception>
    public static ChildProcess Start(ProcessSpec spec, Action<bool, string> onLine, bool keepInput = false)
    {
        if (!File.Exists(spec.Path))
            throw new CannotStartException($"{spec.Path} could not be started: there is no such file.");

        string[] command = [.. HasSignals ? InNewSession : [], spec.Path, .. spec.Arguments];
        var info = new ProcessStartInfo(command[0], command[1..])
        {
            CreateNoWindow = true,
            WorkingDirectory = spec.WorkingDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        info.Environment.Clear();
        foreach (var (name, value) in spec.Environment)
            info.Environment[name] = value;

        if (!HasSignals)
            info.Environment["CLUSTER_STOP_WITH_INPUT"] = "1";

        try
        {
            var child = new ChildProcess(Process.Start(info)!, onLine);
            if (!keepInput && HasSignals)
                child.CloseInput();

            return child;
        }
        catch (Win32Exception e)
        {
            throw new CannotStartException($"{spec.Path} could not be started: {e.Message}", e);
        }
    }

    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>Sends a signal to the process but not to its group. Does nothing after it has exited.</summary>
    public void Signal(int signal)
    {
        if (!HasSignals)
            CloseInput();
        else if (!_process.HasExited)
            Signals.Send(Id, signal);
    }

    /// <summary>Kills the process and its descendants. Does nothing after it has exited.</summary>
    public void KillTree()
    {
        if (!_process.HasExited)
            ProcessTree.Kill([Id]);
    }

    private async Task<int> WaitForEndAsync(Action<bool, string> onLine)
    {
        var output = Task.WhenAll(ReadAsync(_process.StandardOutput, false, onLine), ReadAsync(_process.StandardError, true, onLine));
        await _process.WaitForExitAsync();

        // The OS does not reuse a process group ID while the group has members.
        if (HasSignals)
            Signals.Send(-Id, Signals.Kill);

        // A grandchild that left the group may hold the pipes open; its output is not waited for.
        await output.WaitAsync(OutputGrace).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _process.ExitCode;
    }

    /// <summary>Uses a dedicated thread, because reading a pipe blocks.</summary>
    private static Task ReadAsync(StreamReader stream, bool isError, Action<bool, string> onLine) => Task.Factory.StartNew(
        () =>
        {
            while (stream.ReadLine() is { } line)
                onLine(isError, line);
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);
}
