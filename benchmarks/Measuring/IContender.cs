namespace Cluster.Benchmarks.Measuring;

/// <summary>One implementation of the measured work.</summary>
internal interface IContender
{
    string Name { get; }

    /// <summary>Whether silos do the work, and not this process.</summary>
    bool IsOnSilos => false;

    /// <summary>If not empty, the processor time and the memory are the totals of these processes and their descendants.</summary>
    IReadOnlyList<int> Processes => [];

    /// <summary>Runs the work once and returns its result, in a form that is identical for all correct contenders.</summary>
    Task<string> RunAsync(CancellationToken cancellationToken);
}
