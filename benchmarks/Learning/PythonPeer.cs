using System.Diagnostics;
using System.Globalization;

namespace Cluster.Benchmarks.Learning;

/// <summary>How a Python library trains a model. Its code sees x, y, x_test and y_test, and runs in the table's folder.</summary>
/// <param name="Name">The name of the library's package.</param>
/// <param name="Setup">Statements that run once, and are not timed.</param>
/// <param name="Fit">An expression that trains the model.</param>
/// <param name="Score">An expression that scores <c>model</c>.</param>
internal sealed record PeerProgram(string Name, string Setup, string Fit, string Score = "model.score(x_test, y_test)")
{
    public static PeerProgram ScikitLearn(string module, string estimator) =>
        new("scikit-learn", $"from sklearn.{module} import *", $"{estimator}.fit(x, y)");
}

/// <summary>A <see cref="PeerProgram"/> in a process of its own, which trains on request.</summary>
internal sealed class PythonPeer : IDisposable
{
    private readonly Process _process;

    private PythonPeer(Process process, string name) => (_process, Name) = (process, name);

    /// <summary>The library and its version.</summary>
    public string Name { get; }

    public int ProcessId => _process.Id;

    /// <summary>Starts the Python in CLUSTER_PYTHON, or else python3. Prints why and returns null if it cannot run the program.</summary>
    public static async Task<PythonPeer?> StartAsync(
        PeerProgram peer, TrainingTask task, string folder, CancellationToken cancellationToken)
    {
        var program = $"""
            import importlib.metadata, sys, time
            import numpy as np
            answers, sys.stdout = sys.stdout, sys.stderr
            table, rows = np.fromfile("table.bin").reshape({task.Columns + 1}, -1), {task.Rows}
            x, x_test = np.split(table[:-1].T.copy(), [rows])
            y, y_test = np.split(table[-1].copy(), [rows])
            del table
            {peer.Setup}
            print(importlib.metadata.version("{peer.Name}"), file=answers, flush=True)
            for _ in sys.stdin:
                started = time.process_time()
                model = {peer.Fit}
                print(time.process_time() - started, {peer.Score}, file=answers, flush=True)
            """;
        var threads = task.Threads.ToString(CultureInfo.InvariantCulture);
        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("CLUSTER_PYTHON") ?? "python3", ["-c", program])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            WorkingDirectory = folder,
            Environment = { ["OMP_NUM_THREADS"] = threads, ["OPENBLAS_NUM_THREADS"] = threads, ["MKL_NUM_THREADS"] = threads },
        };
        try
        {
            var process = Process.Start(start)!;
            if (await process.StandardOutput.ReadLineAsync(cancellationToken) is { } version)
                return new PythonPeer(process, $"{peer.Name} {version}");
            process.Dispose();
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            Console.WriteLine(e.Message);
        }
        Console.WriteLine($"{peer.Name} is left out. Set CLUSTER_PYTHON to a Python that has it.");
        return null;
    }

    /// <summary>Trains once.</summary>
    public async Task<(double Seconds, double Score)> TrainAsync(CancellationToken cancellationToken)
    {
        await _process.StandardInput.WriteLineAsync("train".AsMemory(), cancellationToken);
        await _process.StandardInput.FlushAsync(cancellationToken);
        var answer = (await _process.StandardOutput.ReadLineAsync(cancellationToken)
            ?? throw new InvalidOperationException($"{Name} has ended."))
            .Split(' ');
        return (double.Parse(answer[0], CultureInfo.InvariantCulture), double.Parse(answer[1], CultureInfo.InvariantCulture));
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }
}
