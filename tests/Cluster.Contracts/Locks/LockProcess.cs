using System.Diagnostics;
using System.Globalization;
using Cluster.TestKit.Silos;

namespace Cluster.Contracts.Locks;

/// <summary>A child process that uses locks. A test can send it commands, pause it and kill it.</summary>
internal sealed class LockProcess : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private bool _isDisposed;

    private LockProcess(Process process) => _process = process;

    public static LockProcess Start(IReadOnlyDictionary<string, string?> environment, IEnumerable<string> arguments)
    {
        var assembly = NodeProcess.NodeAssembly()
            .Replace(Path.Combine("src", "Cluster.Node"), Path.Combine("tests", "Cluster.Load"), StringComparison.Ordinal)
            .Replace("Cluster.Node.dll", "Cluster.Load.dll", StringComparison.Ordinal);
        var start = new ProcessStartInfo("dotnet", [assembly, .. arguments])
        {
            // A neutral folder, so that the process does not discover another cluster in a parent folder.
            WorkingDirectory = Path.GetTempPath(),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (var (key, value) in environment)
            start.Environment[key.Replace(":", "__", StringComparison.Ordinal)] = value;
        return new LockProcess(Process.Start(start)!);
    }

    public void Say(string command)
    {
        _process.StandardInput.WriteLine(command);
        _process.StandardInput.Flush();
    }

    /// <summary>Reads the next line of output.</summary>
    public async Task<string> ReceiveAsync() =>
        await _process.StandardOutput.ReadLineAsync().WaitAsync(MaxWait)
        ?? throw new InvalidOperationException("The process ended before it said anything more.");

    public async Task ExpectAsync(string said) => Assert.Equal(said, await ReceiveAsync());

    /// <summary>Acquires the lock and returns the fencing token.</summary>
    public Task<long> AcquireAsync()
    {
        Say("acquire");
        return ReceiveTokenAsync();
    }

    /// <summary>
    /// Tries to acquire the lock and returns the outcome. Retries while the lock service is unreachable, for example because the connection
    /// closed while the process was paused.
    /// </summary>
    public async Task<string> TryAsync()
    {
        for (var began = Stopwatch.GetTimestamp(); ;)
        {
            Say("try");
            if (await ReceiveAsync() is var said && (said != "unreachable" || Stopwatch.GetElapsedTime(began) > MaxWait))
                return said;
        }
    }

    public async Task<long> ReceiveTokenAsync()
    {
        var said = await ReceiveAsync();
        Assert.StartsWith("held ", said, StringComparison.Ordinal);
        return long.Parse(said.AsSpan("held ".Length), CultureInfo.InvariantCulture);
    }

    /// <summary>Sends SIGKILL.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Sends a signal by name, such as STOP or CONT.</summary>
    public void Signal(string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{_process.Id}"]);
        kill.WaitForExit();
    }

    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }

        _process.Dispose();
    }
}
