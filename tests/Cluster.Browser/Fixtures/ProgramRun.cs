using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Cluster.Browser;

/// <summary>Runs a program of this repository as a child process. Disposing it ends the whole process tree.</summary>
internal sealed class ProgramRun : IAsyncDisposable
{
    private readonly Process _process;
    private readonly StringBuilder _output = new();

    private ProgramRun(Process process) => _process = process;

    /// <summary>The output so far.</summary>
    public string Output
    {
        get
        {
            lock (_output)
                return _output.ToString();
        }
    }

    public static ProgramRun Start(
        string program, string folder, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(
            Environment.ProcessPath is { } host && Path.GetFileNameWithoutExtension(host) == "dotnet" ? host : "dotnet")
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var argument in (string[])["exec", program, .. arguments])
            start.ArgumentList.Add(argument);

        // Aspire probes for a container engine at startup. Tests must not use the machine's.
        start.Environment["DOCKER_HOST"] = $"unix://{folder}/none.sock";
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;

        return Start(start);
    }

    /// <summary>Starts an installed program, or skips the test if it is missing.</summary>
    public static ProgramRun StartInstalled(string program, string folder, params string[] arguments)
    {
        try
        {
            return Start(new ProcessStartInfo(program, arguments)
            {
                WorkingDirectory = folder,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            });
        }
        catch (Win32Exception)
        {
            Assert.Skip($"{program} is not on the PATH.");
            throw;
        }
    }

    /// <summary>Writes to an installed program's standard input, asserts exit code 0, and returns the output.</summary>
    public async Task<string> SucceedAsync(string? input = null)
    {
        await _process.StandardInput.WriteAsync(input);
        _process.StandardInput.Close();
        Assert.True(await HasEndedAsync() && _process.ExitCode == 0, Output);
        return Output;
    }

    private static ProgramRun Start(ProcessStartInfo start)
    {
        var run = new ProgramRun(new Process { StartInfo = start });
        run._process.OutputDataReceived += (_, line) => run.Write(line.Data);
        run._process.ErrorDataReceived += (_, line) => run.Write(line.Data);
        run._process.Start();
        run._process.BeginOutputReadLine();
        run._process.BeginErrorReadLine();
        return run;
    }

    public void ThrowIfEnded()
    {
        if (_process.HasExited)
            throw new InvalidOperationException($"The program ended with {_process.ExitCode}:\n{Output}");
    }

    /// <summary>Waits for the process to exit. Returns false on timeout.</summary>
    public async Task<bool> HasEndedAsync()
    {
        using var limit = new CancellationTokenSource(Polling.Limit);
        await _process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _process.HasExited;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
    }

    private void Write(string? line)
    {
        lock (_output)
            _output.AppendLine(line);
    }
}
