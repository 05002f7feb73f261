namespace Cluster.Simulation.Engine;

/// <summary>The delays and faults of a store. By default there are no faults.</summary>
internal sealed record StoreFaults
{
    public TimeSpan MinDelay { get; init; } = TimeSpan.FromMilliseconds(0.5);

    public TimeSpan MaxDelay { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The share of requests that fail before they have any effect.</summary>
    public double Failures { get; init; }

    /// <summary>The share of writes that take effect but are reported as failed.</summary>
    public double LostAnswers { get; init; }
}
