using Cluster.Silo.Compute;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>Builds a stream's status from its record and the silos' latest reports.</summary>
internal static class StreamStatuses
{
    /// <param name="stream">The stream, with its present record.</param>
    /// <param name="driver">Its driver while it runs.</param>
    public static StreamStatus Of(StoredStream stream, StreamSilos? driver)
    {
        var (plan, startedAt, record) = stream;
        var reports = driver?.Reports ?? [];
        var stages = reports.Count == 0 ? [] : plan.Of(PieceKind.State).Select(piece => piece.Title).Prepend("Read");
        var problem = driver?.Held is null ? record.Error ?? driver?.Problem : driver.Problem;
        var silence = reports.OrderBy(report => report.SilentClock).Select(report => report.Silence).OfType<string>().Take(1)
            .Select(input => $"{input}. Windows stay open until it has a later event or is idle by the rule of "
                + (plan.Sql is null ? "WithTime." : "idle => INTERVAL ... in its window or watermark."));
        var status = new StreamStatus
        {
            Name = plan.Name,
            Query = plan.Sql,
            Progress = driver?.ProgressOf(record) ?? driver?.PublishedProgress,
            State = record.Phase switch
            {
                StreamPhase.Running => StreamState.Running,
                StreamPhase.Stopped => StreamState.Stopped,
                _ => StreamState.Failed,
            },
            Problem = plan.Sql is null ? problem : HeldException.InSql(problem, plan.Name),
            HeldAt = (driver?.Held ?? record.Held)?.Letter,
            Warnings = Losses(record.Counts).Concat(silence).Append(plan.Warning).Append(driver?.Advice)
                .Append(plan.Assembly is null ? null : MissingCultures.Warning).OfType<string>().ToArray(),
            LateByIdleness = record.Counts.LateByIdleness,
            Filtered = record.Counts.Filtered,
            SetAside = record.Counts.SetAside,
            StartedAt = startedAt,
            Epoch = record.Epoch,
            Events = record.Events,
            Late = record.Late,
            Watermark = record.Watermark > 0 ? new DateTime(Math.Min(record.Watermark, DateTime.MaxValue.Ticks)) : null,
            Silos = record.Phase == StreamPhase.Running ? record.Silos.Length : 0,
            Inputs = record.Parts.Count,
            Lag = new TimeSpan(reports.Select(report => report.Reading.Lag).DefaultIfEmpty().Max()),
            BackPressure = reports.Select(report => report.Reading.BackPressure).DefaultIfEmpty().Max(),
            EpochTime = driver?.EpochTime ?? default,
            Stages = stages.Select((name, task) => new StreamStage(
                name,
                reports.Sum(report => report.Reading.PerSecond(report.Stages[task].Items)),
                reports.Sum(report => report.Stages[task].Entries),
                new TimeSpan(reports.Max(report => report.Stages[task].Delay)))).ToArray(),
            Operators = driver?.Operators ?? [],
            Views = plan.Of(PieceKind.View).Select(view => view.Name!).ToArray(),
        };
        status = MirrorStatus.Complete(status, plan, record, driver?.CopyProblems, driver?.Now);
        var delay = record.Phase == StreamPhase.Running ? driver?.Delay : null;
        status = delay > status.Lag ? status with { Lag = delay.Value } : status;
        var (isStopped, held) = (record.Phase == StreamPhase.Stopped, driver?.Held ?? record.Held);
        return status with { ETag = ETags.Of(startedAt.UtcTicks, plan.Revision, isStopped, held?.Id ?? status.HeldAt?.Place) };
    }

    /// <summary>Returns warnings about lost events and doubtful predictions that the user may not expect.</summary>
    public static IEnumerable<string> Losses(EventCounts counts)
    {
        if (counts.LateByIdleness > 0)
        {
            yield return $"Late only because time moved on without their input: {counts.LateByIdleness:N0}. "
                + "If a producer paused, give WithTime Idleness.Never or a longer Idleness.After. "
                + "If a wrong date moved time, use 'cluster streams rewind'.";
        }

        if (counts.LastSetAside is { } last)
            yield return $"Set aside: {counts.SetAside:N0}. The last one was {BadEvents.Describe(last)}";

        if (counts.LastWarning is { } warning)
            yield return $"Predictions with warnings: {counts.Warned:N0}. The last one was from {warning}";
    }
}
