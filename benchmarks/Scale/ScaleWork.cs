namespace Cluster.Benchmarks.Scale;

/// <summary>Work that is the same on clusters of any size.</summary>
/// <param name="Title">The work and its size.</param>
/// <param name="Run">The measured part. It returns the function that reads the result and cleans up, which is not measured.</param>
internal sealed record ScaleWork(string Title, Func<ScaleRun, Task<Func<Task<string>>>> Run)
{
    /// <summary>How many operations one run has. A job is one operation.</summary>
    public int Operations { get; init; } = 1;

    /// <summary>Runs once on each cluster, before the first run.</summary>
    public Func<ScaleRun, Task> Prepare { get; init; } = _ => Task.CompletedTask;

    /// <summary>Wraps a result that is already available when the measured part ends.</summary>
    public static Func<Task<string>> Result(object result) => () => Task.FromResult($"{result}");
}

/// <summary>One run on one cluster. Runs with the same number must have the same result.</summary>
internal sealed record ScaleRun(ClusterClient Cluster, int Silos, string Folder, int Number, CancellationToken Token);
