using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cluster.TestKit.Silos;

/// <summary>Judges the end of a silo's process. Dispose of it after the process has ended, and before the process object.</summary>
internal sealed class SiloExit : IDisposable
{
    /// <summary>What Orleans prints when a silo learns of its eviction.</summary>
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

    /// <summary>Cancelled when the test ends the silo, or finds that it has ended.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Records that the test is about to kill or stop the silo. That does not excuse a silo that has ended already.</summary>
    public void Request()
    {
        Judge();
        _isRequested = true;
        _ended.Cancel();
    }

    /// <summary>Lets the silo end by itself, if it prints this reason.</summary>
    public void Allow(string reason) => _allowed.Add(reason);

    /// <summary>Describes an end that the test did not ask for, once.</summary>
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
