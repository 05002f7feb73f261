namespace Cluster.Silo;

/// <summary>
/// Decides which peers receive a silo's load report, which Orleans uses for placement. A changed load goes to all peers. An unchanged load
/// goes to one peer per round, which makes up for lost reports. Thread-safe.
/// </summary>
internal sealed class LoadReports(BackgroundClock clock)
{
    private const int MaxDriftPercent = 5;

    private readonly Lock _gate = new();
    private Report _sentToAll;
    private DateTime _round;
    private int _peer;
    private int _turn;

    /// <summary>Called with each report once for each peer, in the same order of peers.</summary>
    public bool ShouldSend(Report report)
    {
        lock (_gate)
        {
            if (report.At != _round)
            {
                (_round, _turn, _peer) = (report.At, _turn + 1 < _peer ? _turn + 1 : 0, 0);
                if (!clock.IsQuiet || HasChanged(report))
                    _sentToAll = report;
            }

            return _peer++ == _turn || _sentToAll.At == report.At;
        }
    }

    private bool HasChanged(Report report) => report.IsOverloaded != _sentToAll.IsOverloaded
        || Math.Abs(report.Activations - _sentToAll.Activations) > _sentToAll.Activations / 100
        || Math.Abs(report.CpuPercent - _sentToAll.CpuPercent) > MaxDriftPercent
        || Math.Abs(report.MemoryPercent - _sentToAll.MemoryPercent) > MaxDriftPercent;

    internal readonly record struct Report(DateTime At, int Activations, float CpuPercent, float MemoryPercent, bool IsOverloaded);
}
