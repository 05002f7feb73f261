using System.Runtime.InteropServices;

namespace Cluster.LocalHosting.Processes;

/// <summary>Signals to other processes, on systems that have them.</summary>
internal static partial class Signals
{
    public const int Hangup = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int Terminate = 15;

    /// <summary>
    /// Sends a signal to a process, or to a whole group when <paramref name="id"/> is negative. That it has just ended is no failure: then
    /// there is nobody left to tell.
    /// </summary>
    public static void Send(int id, int signal) => _ = SendSignal(id, signal);

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int id, int signal);
}
