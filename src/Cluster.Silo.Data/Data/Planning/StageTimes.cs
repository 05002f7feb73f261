namespace Cluster.Silo.Data.Planning;

/// <summary>When a stage started and finished. Work lost with a silo clears the finish time, but never the start time.</summary>
internal sealed class StageTimes
{
    public DateTimeOffset? StartedAt { get; private set; }

    public DateTimeOffset? FinishedAt { get; private set; }

    /// <summary>Merges the start time from an earlier driver.</summary>
    public void Began(DateTimeOffset? at)
    {
        if (at < StartedAt || StartedAt is null)
            StartedAt = at;
    }

    public void Stamp(bool started, bool finished, DateTimeOffset now)
    {
        StartedAt ??= started ? now : null;
        FinishedAt = finished ? FinishedAt ?? now : null;
    }
}
