using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Cluster.LocalHosting.Servers;

namespace Cluster.LocalHosting.Processes;

/// <summary>
/// A running child in a session of its own: Ctrl+C at the terminal reaches the engine alone, which then stops its children in order, and
/// what a child leaves in its group can be ended with it.
/// </summary>
internal sealed class ChildProcess
{
    /// <summary>
    /// Becomes the leader of a session and then the program that follows, under the same process id. macOS has no setsid, but Perl.
    /// </summary>
    private static readonly string[] InNewSession = MachineServers.FindExecutable("setsid") is { } setsid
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
    /// Completes with the exit code when the process has ended and its output was read; 128 and the signal when one ended it.
    /// </summary>
    public Task<int> Ended { get; }

    /// <summary>Starts a process. Its output is handed over by line; true stands for standard error.</summary>
    /// <param name="spec">What to start.</param>
    /// <param name="onLine">Called from a thread of its own for each of the two streams.</param>
    /// <param name="keepInput">Whether it can read until <see cref="CloseInput"/>; otherwise it finds nothing to read.</param>
    /// <exception cref="CannotStartException">The system refused to start it, or is Windows.</exception>
    public static ChildProcess Start(ProcessSpec spec, Action<bool, string> onLine, bool keepInput = false)
    {
        if (OperatingSystem.IsWindows())
        {
            throw new CannotStartException("A local cluster needs Linux or macOS. On Windows, use WSL.");
        }

        if (!File.Exists(spec.Path))
        {
            throw new CannotStartException($"{spec.Path} could not be started: there is no such file.");
        }

        var info = new ProcessStartInfo(InNewSession[0], [.. InNewSession[1..], spec.Path, .. spec.Arguments])
        {
            WorkingDirectory = spec.WorkingDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        info.Environment.Clear();
        foreach (var (name, value) in spec.Environment)
        {
            info.Environment[name] = value;
        }

        try
        {
            var child = new ChildProcess(Process.Start(info)!, onLine);
            if (!keepInput)
            {
                child.CloseInput();
            }

            return child;
        }
        catch (Win32Exception e)
        {
            throw new CannotStartException($"{spec.Path} could not be started: {e.Message}", e);
        }
    }

    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>Sends a signal to the process alone. Does nothing once it has ended.</summary>
    public void Signal(int signal)
    {
        if (!_process.HasExited)
        {
            Signals.Send(Id, signal);
        }
    }

    /// <summary>Ends the process and its descendants at once. Does nothing once it has ended.</summary>
    public void KillTree()
    {
        if (!_process.HasExited)
        {
            ProcessTree.Kill([Id]);
        }
    }

    private async Task<int> WaitForEndAsync(Action<bool, string> onLine)
    {
        var output = Task.WhenAll(ReadAsync(_process.StandardOutput, false, onLine), ReadAsync(_process.StandardError, true, onLine));
        await _process.WaitForExitAsync();

        // For as long as anything of its group lives, the system gives the group's number to no other.
        Signals.Send(-Id, Signals.Kill);

        // A grandchild that left the group may hold the pipes open; its output is not waited for.
        await output.WaitAsync(OutputGrace).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _process.ExitCode;
    }

    /// <summary>On a thread of its own, since reading a pipe blocks one.</summary>
    private static Task ReadAsync(StreamReader stream, bool isError, Action<bool, string> onLine) => Task.Factory.StartNew(
        () =>
        {
            while (stream.ReadLine() is { } line)
            {
                onLine(isError, line);
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);
}
