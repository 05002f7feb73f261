namespace Cluster.LocalHosting.Processes;

/// <summary>
/// A watchdog process that kills everything the engine started when the engine exits. It blocks on a pipe from the engine, which the OS
/// closes however the engine exits. The engine restarts a guardian that is killed.
/// </summary>
internal sealed class Guardian : IAsyncDisposable
{
    /// <summary>The hidden first argument that selects guardian mode. The record's path and the run ID follow it.</summary>
    public const string Argument = "__guardian";

    private readonly ProcessSpec _program;
    private readonly Lock _lock = new();
    private readonly Task _watch;
    private ChildProcess _process;
    private bool _isDisposed;

    public Guardian(RunRecord record)
    {
        _program = new ProcessSpec(
            DotnetHost.Find(),
            ["exec", typeof(Guardian).Assembly.Location, Argument, record.FilePath, record.Run],
            ProcessEnvironment.Inherited(),
            "/");
        _process = Launch();
        _watch = ReplaceWhenKilledAsync();
    }

    /// <summary>The entry point of the guardian process.</summary>
    public static void Run(string record, string run)
    {
        using var pipe = Console.OpenStandardInput();
        while (pipe.ReadByte() >= 0)
        {
        }

        RunRecord.EndProcesses(record, run);
    }

    /// <summary>Triggers the guardian's cleanup and waits for it to exit.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _process.CloseInput();
        }

        await _watch;
    }

    private ChildProcess Launch() => ChildProcess.Start(_program, static (_, _) => { }, keepInput: true);

    private async Task ReplaceWhenKilledAsync()
    {
        while (true)
        {
            await _process.Ended;
            lock (_lock)
            {
                if (_isDisposed)
                    return;

                _process = Launch();
            }
        }
    }
}
