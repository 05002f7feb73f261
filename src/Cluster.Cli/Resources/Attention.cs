using Cluster.Membership;
using Cluster.Schedules;
using Cluster.Streams;

namespace Cluster.Cli.Resources;

/// <summary>Something that <c>cluster status</c> asks a person to look at. The limits are those of the alert rules.</summary>
/// <param name="Kind">silo, stream, copy or schedule.</param>
/// <param name="Name">Its name.</param>
/// <param name="Problem">What is wrong.</param>
internal sealed record Attention(string Kind, string Name, string Problem)
{
    private const long MaxRetainedBytes = 1L << 30;

    private static readonly TimeSpan MaxLag = TimeSpan.FromMinutes(5);

    /// <summary>Names only the first silo for each problem, because all silos report a lost database or quorum.</summary>
    public static IEnumerable<Attention> Of(IEnumerable<SiloInfo> silos, DateTimeOffset now) => silos
        .Select(silo => new Attention("silo", silo.Name, ProblemOf(silo, now) ?? ""))
        .Where(one => one.Problem.Length > 0).DistinctBy(one => one.Problem);

    public static IEnumerable<Attention> Of(ScheduleStatus schedule) =>
        schedule.Problem is { } problem ? [new("schedule", schedule.Definition.Name, problem)] : [];

    public static IEnumerable<Attention> Of(StreamStatus stream)
    {
        var isStopped = stream.State == StreamState.Stopped;
        if (stream is { Problem: { } problem, IsProblemOfCopies: false } && !isStopped)
            yield return OfStream($"It {(stream.State == StreamState.Failed ? "has failed" : "is blocked")}. {problem}");

        if (stream.Lag > MaxLag)
            yield return OfStream($"It is {Duration.Format(stream.Lag)} behind its input.");

        if (stream.RetainedLogBytes is { } bytes && (bytes > MaxRetainedBytes || stream.State != StreamState.Running))
        {
            yield return OfStream(
                $"PostgreSQL keeps {ByteSize.Format(bytes)} of log for it. The log grows until the stream reads on or is dropped.");
        }

        var filling = stream.Copies.Where(copy => copy.State == TableCopyState.Filling).Select(copy => copy.Table).ToList();
        if (filling.Count > 0)
            yield return OfStream($"These copies wait for a complete snapshot: {string.Join(", ", filling)}.");

        foreach (var copy in stream.Copies.Where(copy => copy.State is TableCopyState.Stopped or TableCopyState.LeftOut))
            yield return new("copy", copy.Table, $"It does not follow {copy.Source} in the stream {stream.Name}. {copy.Message}");

        Attention OfStream(string text) => new("stream", stream.Name, text);
    }

    private static string? ProblemOf(SiloInfo silo, DateTimeOffset now) =>
        silo.StorageProblem ?? silo.QuorumProblem ?? silo.Backup?.FindProblem(now);
}
