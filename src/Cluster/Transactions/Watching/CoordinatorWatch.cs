using Cluster.Transactions.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Transactions.Watching;

/// <summary>
/// Collects the reports of a process's coordinators. A silo adds them to its journal. A client periodically sends them to a silo in the
/// background. Thread-safe.
/// </summary>
internal sealed class CoordinatorWatch : IDisposable
{
    private const int MaxAttemptsPerReport = 200;
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a stopping client waits for a silo to acknowledge its final report.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);

    private readonly IGrainFactory _grains;
    private readonly TransactionJournal? _journal;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly Queue<AttemptReport> _unreported = new();
    private readonly OutcomeCounts _counts;
    private readonly ITimer? _timer;
    private bool _isDue;
    private long? _lastReportedAt;

    public CoordinatorWatch(IGrainFactory grains, TransactionJournal? journal, TimeProvider time, ILogger logger)
    {
        (_grains, _journal, _time, _logger) = (grains, journal, time, logger);
        _counts = journal?.Counts ?? new OutcomeCounts();
        if (journal is null)
        {
            _timer = time.CreateTimer(
                _ => _ = SendReportAsync(static (inspector, report) => inspector.ReportAsync(report)),
                null,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan);
        }
    }

    public IGrainFactory Grains => _grains;

    public DateTimeOffset Now => _time.GetUtcNow();

    public void Ended(OutcomeEffect outcome, AttemptReport report)
    {
        var took = report.Events[^1].At - new DateTimeOffset(report.Id.StartedAt, TimeSpan.Zero);
        _counts.Count(outcome, took > TimeSpan.Zero ? took : TimeSpan.Zero);
        if (_journal is not null)
        {
            _journal.Add(report);
            return;
        }

        lock (_gate)
        {
            if (_unreported.Count == MaxAttemptsPerReport)
                _unreported.Dequeue();
            _unreported.Enqueue(report);
        }

        ScheduleReport();
    }

    /// <summary>Counts a finished declared transaction. The sequencer reports its batch.</summary>
    public void CountDeclared(TransactionOutcome outcome, AbortCause cause, TimeSpan took)
    {
        _counts.Count(new OutcomeEffect(outcome, cause), took);
        if (_journal is null)
            ScheduleReport();
    }

    /// <summary>Sends a final report immediately, and waits until it and earlier reports have been sent. Does not throw.</summary>
    public Task CloseAsync()
    {
        lock (_gate)
        {
            if (_lastReportedAt is null && !_isDue)
                return Task.CompletedTask;
        }

        return SendReportAsync(static (inspector, report) => inspector.LastReportAsync(report).WaitAsync(ReportTimeout));
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>Sends the first report immediately, because a short program may exit soon. Closely following ones are batched.</summary>
    private void ScheduleReport()
    {
        TimeSpan pause;
        lock (_gate)
        {
            if (_isDue)
                return;
            _isDue = true;
            pause = _lastReportedAt is { } last && _time.GetElapsedTime(last) is var since && since < ReportInterval
                ? ReportInterval - since
                : TimeSpan.Zero;
        }

        _timer!.Change(pause, Timeout.InfiniteTimeSpan);
    }

    private async Task SendReportAsync(Func<ITransactionInspector, CoordinatorReport, Task> send)
    {
        AttemptReport[] reports;
        lock (_gate)
        {
            (_isDue, _lastReportedAt) = (false, _time.GetTimestamp());
            reports = [.. _unreported];
            _unreported.Clear();
        }

        try
        {
            await send(_grains.GetGrain<ITransactionInspector>(0), new CoordinatorReport(_counts.Take(), reports)).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // A failure of diagnostics must not crash the process.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _logger.ReportLost(failure, reports.Length);
        }
    }
}
