using System.Runtime.InteropServices;

namespace Cluster.LocalHosting.Processes;

/// <summary>Sends POSIX signals to other processes.</summary>
internal static partial class Signals
{
    public const int Hangup = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int Terminate = 15;

    /// <summary>
    /// Signals a process, or a group if <paramref name="id"/> is negative. Ignores errors, because the target may just have exited.
    /// </summary>
    public static void Send(int id, int signal) => _ = SendSignal(id, signal);

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int id, int signal);
}
