namespace Cluster.LocalHosting.Processes;

/// <summary>
/// Starts processes, records them and tags them with the run ID. Without a record, they survive if this process is killed.
/// </summary>
internal sealed class ProcessLauncher(RunRecord? record = null)
{
    public ChildProcess Start(ProcessSpec spec, Action<bool, string> onLine)
    {
        if (record is null)
            return ChildProcess.Start(spec, onLine);

        var environment = new Dictionary<string, string>(spec.Environment) { [RunRecord.Variable] = record.Run };
        var process = ChildProcess.Start(spec with { Environment = environment }, onLine);
        record.Add(process.Id);
        return process;
    }

    /// <summary>Runs a program to completion, and returns its exit code and its combined standard output and error.</summary>
    /// <exception cref="CannotStartException">The process could not be started.</exception>
    public async Task<(int ExitCode, string Output)> CaptureAsync(ProcessSpec spec, CancellationToken cancellationToken)
    {
        var lines = new List<string>();
        var process = Start(
            spec,
            (_, line) =>
            {
                lock (lines)
                    lines.Add(line);
            });
        await using var kill = cancellationToken.UnsafeRegister(static p => ((ChildProcess)p!).KillTree(), process);
        var code = await process.Ended;
        cancellationToken.ThrowIfCancellationRequested();
        lock (lines)
            return (code, string.Join('\n', lines));
    }
}
