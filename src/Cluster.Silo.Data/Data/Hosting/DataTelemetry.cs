using System.Diagnostics;
using System.Diagnostics.Metrics;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Hosting;

/// <summary>The meter and the activity source <c>Cluster.Data</c>.</summary>
internal sealed class DataTelemetry : IDisposable
{
    public const string Name = "Cluster.Data";

    private readonly TimeProvider _time;
    private readonly OwnSilo? _silo;
    private readonly Meter _meter;
    private readonly Counter<long> _mapped;
    private readonly Counter<long> _shuffled;
    private readonly Counter<long> _spilled;
    private readonly Counter<long> _attempts;
    private readonly Counter<long> _jobs;
    private readonly Histogram<double> _taskDuration;
    private readonly Histogram<double> _jobDuration;

    public DataTelemetry(IMeterFactory meters, Blocks.BlockMemory memory, TimeProvider time, OwnSilo? silo = null)
    {
        (_time, _silo) = (time, silo);
        _meter = meters.Create(Name);
        _mapped = _meter.CreateCounter<long>("cluster.data.map.bytes", "By", "Input bytes read by finished map tasks.");
        _shuffled = _meter.CreateCounter<long>("cluster.data.shuffle.bytes", "By", "Bytes that reduce tasks of this silo fetched.");
        _spilled = _meter.CreateCounter<long>("cluster.data.spill.bytes", "By", "Output bytes spilled to the work folder.");
        _attempts = _meter.CreateCounter<long>("cluster.data.attempts", "{attempt}", "Finished task attempts, by stage and outcome.");
        _jobs = _meter.CreateCounter<long>("cluster.data.jobs", "{job}", "Jobs that ended, by outcome.");
        _taskDuration = _meter.CreateHistogram<double>("cluster.data.task.duration", "s", "Task attempt duration, by stage and outcome.");
        _jobDuration = _meter.CreateHistogram<double>("cluster.data.job.duration", "s", "Duration of jobs, from acceptance to completion.");
        _meter.CreateObservableGauge("cluster.data.block.memory", () => memory.Used, "By", "Memory used by task outputs.");
    }

    public ActivitySource Activities { get; } = new(Name);

    public Activity? StartTask(string jobId, string? traceParent, TaskAttempt attempt, DateTimeOffset start = default)
    {
        ActivityContext.TryParse(traceParent, null, out var parent);
        var activity = Activities.StartActivity($"data.{Stage(attempt)}", ActivityKind.Internal, parent, startTime: start);
        activity?.SetTag("cluster.data.job", jobId);
        activity?.SetTag("cluster.data.task", attempt.Task.Index);
        activity?.SetTag("cluster.data.attempt", attempt.Number);
        return activity;
    }

    /// <summary>Counts a task's figures. A code worker sends them to its silo, which has the exporters.</summary>
    public void Note(TaskNote note)
    {
        if (_silo is not null)
        {
            _silo.Gate.NoteAsync(_silo.Key, note).Ignore();
        }
        else if (note is TaskEnd end)
        {
            var tags = new TagList { { "stage", Stage(end.Attempt) }, { "outcome", end.Outcome } };
            _attempts.Add(1, tags);
            _taskDuration.Record(end.Elapsed.TotalSeconds, tags);
        }
        else if (note is TaskBytes bytes)
        {
            _mapped.Add(bytes.Mapped);
            _spilled.Add(bytes.Spilled);
            _shuffled.Add(bytes.Shuffled);
        }
    }

    /// <summary>Counts the figures of a task in a code worker, and adds the task to its job's trace.</summary>
    public void Adopt(TaskNote note)
    {
        Note(note);
        if (note is TaskEnd end)
        {
            using var activity = StartTask(end.JobId, end.TraceParent, end.Attempt, _time.GetUtcNow() - end.Elapsed);
            activity?.SetStatus(end.Error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, end.Error);
        }
    }

    public void JobEnded(string kind, string outcome, TimeSpan elapsed)
    {
        var tags = new TagList { { "kind", kind }, { "outcome", outcome } };
        _jobs.Add(1, tags);
        _jobDuration.Record(elapsed.TotalSeconds, tags);
    }

    public void Dispose()
    {
        _meter.Dispose();
        Activities.Dispose();
    }

    private static string Stage(TaskAttempt attempt) => attempt.Task.Stage switch
    {
        TaskStage.Map => "map",
        TaskStage.Reduce => "reduce",
        _ => "write",
    };
}

[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskNote")]
internal abstract record TaskNote;

[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskBytes")]
internal sealed record TaskBytes(long Mapped, long Spilled, long Shuffled) : TaskNote;

[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskEnd")]
internal sealed record TaskEnd(string JobId, string? TraceParent, TaskAttempt Attempt, string Outcome, string? Error, TimeSpan Elapsed)
    : TaskNote;
