using System.Diagnostics;
using System.Text;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Terminal;

namespace Cluster.Cli.Up;

/// <summary>Starts an AppHost as a process.</summary>
internal static class AppHostProcess
{
    /// <summary>
    /// Runs the AppHost in a new session, so that it survives Ctrl+C and a closed terminal, and redirects its output to a file. <c>exec</c>
    /// preserves the process ID. The log path is passed as <c>$0</c>, never interpolated into the script.
    /// </summary>
    private const string DetachScript = """exec "$@" >"$0" 2>&1 </dev/null""";

    /// <summary>
    /// Starts it on this terminal, or captures its output if <paramref name="redirect"/> is set. <paramref name="command"/> is the CLI
    /// invocation that it prints in hints.
    /// </summary>
    public static Process StartAttached(
        string assembly, string workingDirectory, IEnumerable<string> arguments, string command, bool redirect) =>
            Start(new ProcessStartInfo(DotnetHost.Find(), [assembly, .. arguments])
            {
                WorkingDirectory = workingDirectory,
                RedirectStandardOutput = redirect,
                StandardOutputEncoding = redirect ? Encoding.UTF8 : null,
                Environment = { [CommandText.Variable] = command },
            });

    /// <summary>Starts the AppHost in the background, with its output in <paramref name="logFile"/>.</summary>
    public static Process StartDetached(
        string assembly, string workingDirectory, IEnumerable<string> arguments, string command, string logFile)
    {
        if (!OperatingSystem.IsWindows())
        {
            string[] program = [.. ChildProcess.InNewSession, DotnetHost.Find(), assembly, .. arguments];
            return Start(new ProcessStartInfo("/bin/sh", ["-c", DetachScript, logFile, .. program])
            {
                WorkingDirectory = workingDirectory,
                Environment = { [CommandText.Variable] = command },
            });
        }

        // The shell gives the AppHost a hidden console and none of this process's pipes. It passes on only this process's own variables.
        Environment.SetEnvironmentVariable(CommandText.Variable, command);
        Environment.SetEnvironmentVariable(StandardOutput.FileVariable, logFile);
        var info = new ProcessStartInfo(DotnetHost.Find())
        {
            WorkingDirectory = workingDirectory,
            UseShellExecute = true,
            WindowStyle = ProcessWindowStyle.Hidden,
        };
        foreach (var argument in arguments.Prepend(assembly))
            info.ArgumentList.Add(argument);

        return Start(info);
    }

    private static Process Start(ProcessStartInfo info) =>
        Process.Start(info) ?? throw new CommandFailedException(ExitCode.Failed, $"{info.FileName} could not be started.");
}
