using System.Diagnostics;
using System.Text.Json;

namespace Cluster.Benchmarks.Lake;

/// <summary>A script that answers each line with rows, run by the Python that <c>CLUSTER_PYTHON</c> names.</summary>
internal sealed class PeerProcess(string folder, string script, int heapGigabytes = 1) : IAsyncDisposable
{
    private readonly Process _python = Process.Start(new ProcessStartInfo(
        Environment.GetEnvironmentVariable("CLUSTER_PYTHON") ?? "python3", [Path.Combine(Repository.Root, "benchmarks", script)])
    {
        WorkingDirectory = folder,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        Environment = { ["SPARK_LOCAL_IP"] = "127.0.0.1", ["PYSPARK_SUBMIT_ARGS"] = $"--driver-memory {heapGigabytes}g pyspark-shell" },
    })!;

    public int Id => _python.Id;

    public async Task<List<object?[]>> QueryAsync(string statement, CancellationToken cancellationToken)
    {
        await _python.StandardInput.WriteLineAsync(JsonSerializer.Serialize(statement).AsMemory(), cancellationToken);
        var line = await _python.StandardOutput.ReadLineAsync(cancellationToken)
            ?? throw new InvalidOperationException($"{script} has ended. CLUSTER_PYTHON needs its packages, and Spark needs Java 17.");
        return JsonSerializer.Deserialize<List<object?[]>>(line)!;
    }

    public async ValueTask DisposeAsync()
    {
        _python.StandardInput.Close();
        await _python.WaitForExitAsync();
        _python.Dispose();
    }
}
