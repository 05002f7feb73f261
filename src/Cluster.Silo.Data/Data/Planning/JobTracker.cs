using Cluster.Silo.Data.Messages;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Planning;

/// <summary>
/// The state machine of a running job. It places tasks and reschedules the work of dead silos. It consumes membership changes and reports,
/// and produces orders and the outcome. It does no I/O, starts no threads and uses only the given clock. Not thread-safe.
/// <para>
/// Attempts are numbered within the driver's epoch. A report of an attempt that is not a task's current one is ignored, so a map split
/// counts once despite late reports.
/// </para>
/// </summary>
internal sealed partial class JobTracker
{
    /// <summary>The job fails when one task has failed this many times.</summary>
    public const int MaxFailures = 4;

    private const int EpochShift = 32;
    private readonly JobPlan _plan;
    private readonly IReadOnlyList<Split> _splits;
    private readonly TimeProvider _time;
    private readonly TrackedTask[] _maps;
    private readonly TrackedTask[] _reduces;
    private readonly TrackedTask _write = new(TaskId.Write);
    private readonly SortedDictionary<string, TrackedHost> _hosts = new(StringComparer.Ordinal);
    private long _lastAttempt;
    private bool _started;
    private bool _committed;

    public JobTracker(JobPlan plan, long epoch, TimeProvider time)
    {
        _plan = plan;
        Epoch = epoch;
        _time = time;
        _lastAttempt = epoch << EpochShift;
        _splits = SplitPlanner.Plan(plan.Files, plan.SplitBytes);
        _maps = [.. _splits.Select(split => new TrackedTask(TaskId.Map(split.Index)))];
        _reduces = [.. Enumerable.Range(0, plan.Partitions * plan.Shuffles).Select(i => new TrackedTask(TaskId.Reduce(i)))];
    }

    /// <summary>The driver's epoch.</summary>
    public long Epoch { get; }

    /// <summary>How often the write task was started.</summary>
    public int WriteAttempts => _write.Attempts;

    /// <summary>Why the job failed, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>The result that waits for <see cref="Commit"/>, or null.</summary>
    public WrittenResult? Ready => _write.State == TrackedTaskState.Ready && !_committed ? _write.Result : null;

    /// <summary>The committed result, or null.</summary>
    public WrittenResult? Completed => _write.State == TrackedTaskState.Done ? _write.Result : null;

    public IEnumerable<TrackedHost> Hosts => _hosts.Values;

    /// <summary>
    /// Starts scheduling. Add the available silos first, so that no task is rerun whose output already exists on one of them.
    /// </summary>
    public void Start()
    {
        _started = true;
        Schedule();
    }

    /// <summary>Suspends scheduling until the next <see cref="Start()"/>.</summary>
    public void Pause() => _started = false;

    /// <summary>Adds a silo, and adopts the tasks that an earlier driver started on it.</summary>
    public void AddHost(string key, string name, int workers, IEnumerable<TaskReport> reports)
    {
        RemoveHost(key);
        var host = new TrackedHost(key, name, workers, _plan.Shuffles);
        _hosts.Add(key, host);
        foreach (var report in reports)
            Adopt(host, report);

        Schedule();
    }

    /// <summary>
    /// Removes a silo that died or dropped the job. Reschedules its running tasks and those whose outputs are still needed.
    /// </summary>
    public void RemoveHost(string key)
    {
        if (!_hosts.Remove(key))
            return;

        if (_write.IsAt(key) && _write.State != TrackedTaskState.Done)
            _write.Reset();

        if (_write.State != TrackedTaskState.Done)
        {
            foreach (var reduce in _reduces.Where(reduce => reduce.IsAt(key)))
                Undo(reduce);

            foreach (var map in _maps.Where(map => map.IsAt(key) && (map.State == TrackedTaskState.Running || NeedsMaps)))
                map.Reset();
        }

        Schedule();
    }

    public void Apply(string key, IEnumerable<TaskReport> reports)
    {
        if (!_hosts.TryGetValue(key, out var host))
            return;

        foreach (var report in reports)
            Apply(host, report);

        Schedule();
    }

    /// <summary>Permits the write task to give its file the final name.</summary>
    public void Commit()
    {
        _committed = true;
        CommitWhenReady();
    }

    private void CommitWhenReady()
    {
        if (_committed && _write.State == TrackedTaskState.Ready)
            _hosts[_write.Host!].Commit(_write.CurrentAttempt);
    }

    private bool NeedsMaps => Array.Exists(_reduces, reduce => reduce.State != TrackedTaskState.Done);

    private bool AllMapsDone => Array.TrueForAll(_maps, map => map.State == TrackedTaskState.Done);

    private TrackedTask? Find(TaskId id) => id.Stage switch
    {
        TaskStage.Map when id.Index < _maps.Length => _maps[id.Index],
        TaskStage.Reduce when id.Index < _reduces.Length => _reduces[id.Index],
        TaskStage.Write => _write,
        _ => null,
    };

    private void Adopt(TrackedHost host, TaskReport report)
    {
        var task = Find(report.Attempt.Task);
        if (task is null || report.State == TaskState.Failed)
            return;

        if (task.State != TrackedTaskState.Waiting)
        {
            host.Stop(report.Attempt);
            return;
        }

        task.State = TrackedTaskState.Running;
        task.Host = host.Key;
        task.Attempt = report.Attempt.Number;
        if (_earlier is null || task.Attempt > _earlier.LastAttempt)
        {
            task.Attempts++;
            task.Presumed = 1;
        }

        Count(host, task, 1);
        Apply(host, report);
    }

    private void Apply(TrackedHost host, TaskReport report)
    {
        var task = Find(report.Attempt.Task);
        if (task is null)
            return;
        var isCurrentAttempt = task.Attempt == report.Attempt.Number && task.Host == host.Key;
        if (!isCurrentAttempt || task.State == TrackedTaskState.Waiting)
            return;

        task.Bytes = report.Bytes;
        task.Shuffled |= report.Shuffled;
        switch (report.State)
        {
            case TaskState.Done when task.State != TrackedTaskState.Done:
                Count(host, task, -1);
                task.State = TrackedTaskState.Done;
                task.OutputBytes = report.OutputBytes;
                task.Result = report.Result;
                task.Warnings = report.Warnings;
                break;
            case TaskState.Ready when task.State == TrackedTaskState.Running:
                task.State = TrackedTaskState.Ready;
                task.OutputBytes = report.OutputBytes;
                task.Result = report.Result;
                CommitWhenReady();
                break;
            case TaskState.Failed when task.State is TrackedTaskState.Running or TrackedTaskState.Ready:
                Count(host, task, -1);
                Fail(task, report);
                break;
            default:
                break;
        }

        foreach (var lost in report.Lost)
            RescheduleLostOutput(lost);
    }

    private void Fail(TrackedTask task, TaskReport report)
    {
        // An attempt that lacked another task's output reports no error, and does not count as a failure.
        var starved = report.Error is null;
        if (!starved && (report.IsFatal || ++task.Failures >= MaxFailures))
        {
            Error ??= report.IsFatal
                ? report.Error
                : $"{Describe(task)} failed {task.Failures} times, the last time with: {report.Error}";
        }

        task.Reset();
    }

    /// <summary>Reschedules a task whose output can no longer be fetched.</summary>
    private void RescheduleLostOutput(TaskAttempt lost)
    {
        if (Find(lost.Task) is { State: TrackedTaskState.Done } task && task.Attempt == lost.Number && task.Id.Stage != TaskStage.Write)
            task.Reset();
    }

    private void Undo(TrackedTask task)
    {
        if (_hosts.TryGetValue(task.Host!, out var host) && task.State is TrackedTaskState.Running)
            Count(host, task, -1);

        task.Reset();
    }

    private void Count(TrackedHost host, TrackedTask task, int by)
    {
        if (task.Id.Stage == TaskStage.Map)
            host.Maps += by;
        else if (task.Id.Stage == TaskStage.Reduce)
            host.Reduces[_plan.ShuffleOf(task.Id)] += by;
    }

    private string Describe(TrackedTask task) => task.Id.Stage switch
    {
        TaskStage.Map => $"The map of {_splits[task.Id.Index]}",
        TaskStage.Reduce when _plan.Shuffles > 1 => $"Stage {_plan.ShuffleOf(task.Id) + 1} of the pipeline",
        TaskStage.Reduce => $"The reduce of partition {task.Id.Index}",
        _ => "The write of the result",
    };
}
