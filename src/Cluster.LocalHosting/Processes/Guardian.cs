namespace Cluster.LocalHosting.Processes;

/// <summary>
/// A process that does nothing for as long as the engine lives. It reads from a pipe of the engine's, which the system closes when the
/// engine dies, however it dies, and then ends all that the engine had started. A guardian that is killed itself is replaced.
/// </summary>
internal sealed class Guardian : IAsyncDisposable
{
    /// <summary>The hidden first argument of this program; the path of the record and the run's mark follow it.</summary>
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

    /// <summary>What the guardian does, in its own process.</summary>
    public static void Run(string record, string run)
    {
        using var pipe = Console.OpenStandardInput();
        while (pipe.ReadByte() >= 0)
        {
        }

        RunRecord.EndProcesses(record, run);
    }

    /// <summary>Lets the guardian do its work for a last time, and returns when it has ended.</summary>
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
                {
                    return;
                }

                _process = Launch();
            }
        }
    }
}
