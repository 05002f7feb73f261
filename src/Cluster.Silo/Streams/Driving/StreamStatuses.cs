using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>Makes a stream's status of its record and of the silos' last reports.</summary>
internal static class StreamStatuses
{
    /// <param name="stream">The stream, with its present record.</param>
    /// <param name="driver">Its driver while it runs.</param>
    public static StreamStatus Of(StoredStream stream, StreamCluster? driver)
    {
        var (plan, startedAt, record) = stream;
        var reports = driver?.Reports ?? [];
        var stages = reports.Count == 0 ? [] : plan.Of(PieceKind.State).Select(piece => piece.Title).Prepend("Read");
        return new StreamStatus
        {
            Name = plan.Name,
            State = record.Phase switch
            {
                StreamPhase.Running => StreamState.Running,
                StreamPhase.Stopped => StreamState.Stopped,
                _ => StreamState.Failed,
            },
            Problem = record.Error ?? driver?.Problem,
            StartedAt = startedAt,
            Epoch = record.Epoch,
            Events = record.Events,
            Late = record.Late,
            Watermark = record.Watermark > 0 ? new DateTime(Math.Min(record.Watermark, DateTime.MaxValue.Ticks)) : null,
            Silos = record.Phase == StreamPhase.Running ? record.Silos.Length : 0,
            Inputs = record.Parts.Count,
            Lag = new TimeSpan(reports.Select(report => report.Reading.Lag).DefaultIfEmpty().Max()),
            BackPressure = reports.Select(report => Math.Clamp((double)report.Reading.Blocked / report.Reading.Length, 0, 1)).DefaultIfEmpty().Max(),
            EpochTime = driver?.EpochTime ?? default,
            Stages = stages.Select((name, task) => new StreamStage(
                name,
                reports.Sum(report => report.Stages[task].Items / new TimeSpan(report.Reading.Length).TotalSeconds),
                reports.Sum(report => report.Stages[task].Entries),
                new TimeSpan(reports.Max(report => report.Stages[task].Delay)))).ToArray(),
            Views = plan.Of(PieceKind.View).Select(view => view.Name!).ToArray(),
        };
    }
}
