using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cluster.TestKit.Silos;

/// <summary>Checks that a silo's exit was expected. Dispose of it after the exit, and before the process object.</summary>
internal sealed class SiloExit : IDisposable
{
    /// <summary>The message that Orleans logs when a silo learns of its eviction.</summary>
    public const string Evicted = "I have been told I am dead";

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _output = new();
    private readonly ConcurrentBag<string> _allowed = [];
    private readonly CancellationTokenSource _ended = new();
    private bool _isRequested;
    private bool _isJudged;
    private string? _violation;

    public SiloExit(string name, Process process)
    {
        (Name, _process, Ended) = (name, process, _ended.Token);
        process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data ?? "");
    }

    public string Name { get; }

    /// <summary>Cancelled when the test kills or stops the silo, or finds that it has exited.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Records that the test is about to kill or stop the silo. An earlier exit still counts as unexpected.</summary>
    public void Request()
    {
        Judge();
        _isRequested = true;
        _ended.Cancel();
    }

    /// <summary>Allows the silo to exit on its own if it logs this reason.</summary>
    public void Allow(string reason) => _allowed.Add(reason);

    /// <summary>Returns and clears the description of an unexpected exit, if any.</summary>
    public string? TakeViolation()
    {
        Judge();
        return Interlocked.Exchange(ref _violation, null);
    }

    public void Dispose()
    {
        Judge();
        _ended.Dispose();
    }

    private void Judge()
    {
        if (_isJudged || !_process.HasExited)
            return;

        // Waits for the rest of the output.
        _process.WaitForExit();
        _isJudged = true;
        _ended.Cancel();
        var isAllowed = _isRequested || _allowed.Any(reason => _output.Any(line => line.Contains(reason, StringComparison.Ordinal)));
        if (!isAllowed || _output.Any(line => line.StartsWith("Unhandled exception.", StringComparison.Ordinal)))
            _violation = $"{Name} ended unexpectedly with exit code {_process.ExitCode}:\n{string.Join('\n', _output.TakeLast(60))}";

        _output.Clear();
    }
}
