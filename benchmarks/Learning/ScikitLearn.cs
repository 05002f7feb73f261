using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Cluster.Benchmarks.Learning;

/// <summary>Scikit-learn in a process of its own, which trains when it is told to.</summary>
internal sealed class ScikitLearn : IDisposable
{
    private const string Program = """
        import sys, time
        import numpy as np
        from sklearn.ensemble import RandomForestClassifier
        from sklearn.linear_model import LinearRegression, LogisticRegression
        from sklearn.svm import SVC
        name, file, rows, columns = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
        table = np.fromfile(file).reshape(columns + 1, -1)
        x, y = np.ascontiguousarray(table[:-1].T), table[-1].copy()
        make = {"least squares": LinearRegression, "logistic regression": LogisticRegression, "SVC": SVC, "SVC, 26 classes": SVC,
            "forest": lambda: RandomForestClassifier(random_state=1)}[name.replace(", 256 bins", "")]
        if sys.argv[5]: import pandas
        print("ready", flush=True)
        for _ in sys.stdin:
            started = time.process_time()
            read = pandas.read_csv(sys.argv[5]).to_numpy() if sys.argv[5] else None
            model = make().fit(x[:rows], y[:rows]) if read is None else make().fit(read[:, :-1], read[:, -1])
            print(time.process_time() - started, model.score(x[rows:], y[rows:]), flush=True)
        """;

    private readonly Process _process;

    private ScikitLearn(Process process) => _process = process;

    /// <summary>
    /// Starts it; null if this machine has no Python with scikit-learn. With a CSV file, each training reads it with pandas.
    /// </summary>
    public static async Task<ScikitLearn?> StartAsync(TrainingTask task, string folder, string? csv, CancellationToken cancellationToken)
    {
        var file = Path.Combine(folder, "table.bin");
        await using (var stream = File.Create(file))
        {
            foreach (var column in task.Features.Append(task.Target))
                stream.Write(MemoryMarshal.AsBytes(column.AsSpan()));
        }

        // Debian's package belongs to Debian's Python, which need not be the first of the path.
        foreach (var python in new[] { "python3", "/usr/bin/python3" })
        {
            var start = new ProcessStartInfo(python, ["-c", Program, task.Name, file, Text(task.Rows), Text(task.Columns), csv ?? ""])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            try
            {
                var process = Process.Start(start)!;
                process.ErrorDataReceived += (_, _) => { };
                process.BeginErrorReadLine();
                if (await process.StandardOutput.ReadLineAsync(cancellationToken) == "ready")
                    return new ScikitLearn(process);
                process.Dispose();
            }
            catch (System.ComponentModel.Win32Exception)
            {
                // There is no such program.
            }
        }
        return null;
    }

    /// <summary>Trains once.</summary>
    public async Task<(double Seconds, double Score)> TrainAsync(CancellationToken cancellationToken)
    {
        await _process.StandardInput.WriteLineAsync("train".AsMemory(), cancellationToken);
        await _process.StandardInput.FlushAsync(cancellationToken);
        var answer = (await _process.StandardOutput.ReadLineAsync(cancellationToken)
            ?? throw new InvalidOperationException("scikit-learn has ended."))
            .Split(' ');
        return (double.Parse(answer[0], CultureInfo.InvariantCulture), double.Parse(answer[1], CultureInfo.InvariantCulture));
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
