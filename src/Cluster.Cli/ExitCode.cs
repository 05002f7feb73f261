namespace Cluster.Cli;

/// <summary>The CLI's exit codes. Scripts rely on them, so their meanings must not change.</summary>
internal static class ExitCode
{
    /// <summary>The command succeeded.</summary>
    public const int Ok = 0;

    /// <summary>The operation was refused or failed; nothing is in doubt.</summary>
    public const int Failed = 1;

    /// <summary>The command line is wrong; nothing was started.</summary>
    public const int Usage = 2;

    /// <summary>No cluster could be reached; the call had no effect.</summary>
    public const int NoCluster = 3;

    /// <summary>Timed out. The operation may have taken effect, or may still do so.</summary>
    public const int Unknown = 4;

    /// <summary><c>lock run</c>: the lock was lost while the command ran, and the command was ended.</summary>
    public const int LockLost = 123;

    /// <summary><c>lock run</c>: the wait for the lock timed out, and the command was not started. Same code as timeout(1).</summary>
    public const int LockTimeout = 124;

    /// <summary><c>lock run</c>: the command is not executable. Same code as in shells.</summary>
    public const int CommandNotRunnable = 126;

    /// <summary><c>lock run</c>: the command was not found. Same code as in shells.</summary>
    public const int CommandNotFound = 127;

    /// <summary>Stopped by Ctrl+C or SIGTERM.</summary>
    public const int Cancelled = 130;

    /// <summary>The list that every <c>--help</c> ends with.</summary>
    public const string Help = """
        Exit codes:
          0    success
          1    refused or failed
          2    usage error; nothing was started
          3    no cluster reachable; nothing was done
          4    outcome unknown: timed out, but the operation may still take effect
          123  lock run: the lock was lost, so the command was stopped
          124  lock run: timed out waiting for the lock; nothing was started
          126  lock run: the command cannot be executed
          127  lock run: the command does not exist
          130  canceled (Ctrl+C)
        """;
}
