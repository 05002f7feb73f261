using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.Versioning;
using Cluster.LocalHosting.Processes;

namespace Cluster.Cli.Locks;

/// <summary>
/// A child process on this terminal that may run only while a lock is held. Its descendants are stopped with it. They are found by an
/// inherited variable, if the OS exposes process environments.
/// </summary>
internal sealed class GuardedProcess : IDisposable
{
    private const int NotFound = 2;
    private const string Mark = "CLUSTER_LOCK_RUN";
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Process _process;
    private readonly string _mark;

    private GuardedProcess(Process process, string mark)
    {
        _process = process;
        _mark = mark;
    }

    public int Id => _process.Id;

    /// <summary>Starts a command with additional environment variables. It inherits the standard streams.</summary>
    /// <exception cref="CommandFailedException">The command is not found (exit code 127) or not executable (126).</exception>
    public static GuardedProcess Start(IReadOnlyList<string> command, string folder, IReadOnlyDictionary<string, string> variables)
    {
        var info = OperatingSystem.IsWindows() ? WindowsCommand.Of(command, folder) : new(Find(command[0]), command.Skip(1));
        info.WorkingDirectory = folder;
        foreach (var (name, value) in variables)
            info.Environment[name] = value;

        var mark = Guid.NewGuid().ToString("N");
        info.Environment[Mark] = mark;
        try
        {
            return new GuardedProcess(Process.Start(info)!, mark);
        }
        catch (Win32Exception e)
        {
            throw new CommandFailedException(
                e.NativeErrorCode == NotFound ? ExitCode.CommandNotFound : ExitCode.CommandNotRunnable,
                $"{command[0]} could not be started: {new Win32Exception(e.NativeErrorCode).Message.TrimEnd('.')}. The lock was released."
                + (command is [var whole] && whole.Contains(' ')
                    ? " Pass the program and its arguments separately, not as one quoted string."
                    : ""),
                e);
        }
    }

    /// <summary>
    /// Waits for the exit code, which is 128 plus the signal number for a killed process. If <paramref name="lost"/> is canceled first,
    /// sends SIGTERM to the process and its descendants, and kills them after <paramref name="killAfter"/>.
    /// </summary>
    public async Task<int> WaitAsync(TimeSpan killAfter, CancellationToken lost)
    {
        await _process.WaitForExitAsync(lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lost.IsCancellationRequested)
            await EndAsync(killAfter);

        return _process.ExitCode;
    }

    public void Dispose() => _process.Dispose();

    /// <summary>Looks on PATH first, as a shell does. .NET would prefer any file of that name in the working directory.</summary>
    [UnsupportedOSPlatform("windows")]
    private static string Find(string program)
    {
        if (program.Contains('/'))
            return program;

        foreach (var folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries))
        {
            var file = new FileInfo(Path.Combine(folder, program));
            if (file.Exists && (file.UnixFileMode & UnixFileMode.UserExecute) != 0)
                return file.FullName;
        }

        return program;
    }

    private async Task EndAsync(TimeSpan killAfter)
    {
        // Windows has no signal that asks a process to end.
        if (!OperatingSystem.IsWindows() && killAfter > TimeSpan.Zero)
        {
            foreach (var id in Running())
                Signals.Send(id, Signals.Terminate);

            var asked = Stopwatch.GetTimestamp();
            while (Running().Any() && Stopwatch.GetElapsedTime(asked) < killAfter)
                await Task.Delay(PollInterval);
        }

        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);

        ProcessTree.Kill([.. Running()]);
        await _process.WaitForExitAsync(CancellationToken.None);
    }

    private IEnumerable<int> Running()
    {
        var marked = ProcessTree.FindByEnvironment(Mark, _mark);
        return _process.HasExited ? marked : marked.Append(_process.Id).Distinct();
    }
}
