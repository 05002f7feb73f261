using Cluster.Silo.Streams.Hosting;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>Logs the <see cref="StreamStatuses.Losses"/> of a stream when they grow: immediately, then at most once a minute.</summary>
internal sealed class LossLog(StoredStream stream, StreamServices services)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);
    private EventCounts _logged = stream.Record.Counts;
    private long? _loggedAt;

    public void Note(StreamRecord record)
    {
        var counts = record.Counts;
        if ((counts.LateByIdleness, counts.SetAside, counts.Warned) != (_logged.LateByIdleness, _logged.SetAside, _logged.Warned)
            && (_loggedAt is not { } at || services.Time.GetElapsedTime(at) > Pause))
        {
            services.Logger.EventsMissing(stream.Plan.Name, string.Join(' ', StreamStatuses.Losses(counts)));
            (_logged, _loggedAt) = (counts, services.Time.GetTimestamp());
        }
    }
}
