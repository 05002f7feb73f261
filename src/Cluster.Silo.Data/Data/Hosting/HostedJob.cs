using System.Diagnostics;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Hosting;

/// <summary>This silo's share of a job. Runs on the partition host's scheduler; heavy steps go to the workers.</summary>
internal sealed class HostedJob : IDisposable
{
    private const string MemoryRemedy = "Keep less in one item, key or group, run fewer jobs at once";
    private readonly Dictionary<TaskAttempt, HostedTask> _tasks = [];
    private readonly Dictionary<TaskId, TaskOutput> _outputs = [];
    private readonly List<Task> _runs = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lazy<JobCode> _code;
    private readonly ChangeSignal _changed = new();
    private readonly ChangeSignal _outputsChanged = new();
    private Task<UploadedBuild?>? _build;
    private long _version;

    public HostedJob(JobPlan plan, long epoch, HostServices services)
    {
        Plan = plan;
        Epoch = epoch;
        Services = services;
        Models = new JobModels(services.Models);
        var stores = new StoreInputs(services.Stores, _stopping.Token);
        Splits = SplitPlanner.Plan([.. plan.Files.Select(file => file.ReadWith(stores))], plan.SplitBytes);
        _code = new Lazy<JobCode>(() =>
        {
            // The job may have been planned by another silo, or before the settings changed. No task runs without its code.
            services.Files.CheckRead(plan.Files.Select(file => file.Path));
            services.Files.CheckWrite(plan.Spec.Output);
#pragma warning disable RS0030 // A task awaits the build before it asks for the code.
            return JobCode.Load(plan.Spec, _build!.Result, services.Options);
#pragma warning restore RS0030
        });
        Stopping = _stopping.Token;
        Touch();
    }

    public JobPlan Plan { get; }

    /// <summary>The tables of a pipeline that reads or writes one.</summary>
    public JobTables Tables => Plan.Tables!;

    public long Epoch { get; set; }

    public HostServices Services { get; }

    public JobModels Models { get; }

    public IReadOnlyList<Split> Splits { get; }

    public CancellationToken Stopping { get; }

    /// <summary>When a driver last called, as a timestamp of the time provider.</summary>
    public long LastCall { get; private set; }

    /// <summary>The job's code, loaded by the first task. Thread-safe.</summary>
    public JobCode Code => _code.Value;

    /// <summary>Completes when the tasks that have started so far have ended.</summary>
    public Task Ended => Task.WhenAll(_runs);

    /// <summary>Completes when the driver announces another output.</summary>
    public Task OutputsChanged => _outputsChanged.Next;

    /// <summary>Runs a step that calls the user's code on a worker, under the job's culture.</summary>
    public Task<T> RunCodeAsync<T>(Func<T> step, CancellationToken cancellationToken) => Services.Workers.RunAsync(
        () =>
        {
            using var culture = new CultureScope(Code.Culture);
            return step();
        },
        cancellationToken);

    public void Touch() => LastCall = Services.Time.GetTimestamp();

    public TaskOutput? OutputOf(TaskId task) => _outputs.TryGetValue(task, out var output) ? output : null;

    public HostedTask? Find(TaskAttempt attempt) => _tasks.GetValueOrDefault(attempt);

    public long NextVersion()
    {
        _changed.Raise();
        return ++_version;
    }

    public void Carry(Orders orders)
    {
        foreach (var output in orders.Outputs)
            _outputs[output.Attempt.Task] = output;

        if (orders.Outputs.Count > 0)
            _outputsChanged.Raise();

        foreach (var attempt in orders.Stop)
        {
            if (_tasks.Remove(attempt, out var stopped))
                stopped.Dispose();
        }

        foreach (var attempt in orders.Start)
        {
            if (!_tasks.ContainsKey(attempt))
            {
                var task = new HostedTask(attempt, this);
                _tasks.Add(attempt, task);
                task.Changed();
                _runs.Add(RunAsync(task));
            }
        }

        if (orders.Commit is { } commit)
            Find(commit)?.Committed.TrySetResult();
    }

    /// <summary>Reports the tasks that are running or have changed since a version. Waits for a change if there is none.</summary>
    public async Task<HostReport> ReportAsync(long seen, TimeSpan wait)
    {
        if (_version <= seen && wait > TimeSpan.Zero)
            await Task.WhenAny(_changed.Next, Task.Delay(wait, Services.Time, Stopping));

        var reports = _tasks.Values
            .Where(task => task.Version > seen || task.State == TaskState.Running)
            .Select(task => task.Report())
            .ToList();
        return new HostReport(Standing.Current, _version, reports, Services.Workers.Count);
    }

    public void Dispose()
    {
        _stopping.Cancel();
        foreach (var task in _tasks.Values)
            task.Dispose();

        if (_code.IsValueCreated)
            _code.Value.Dispose();
    }

    private async Task WriteAsync(HostedTask task)
    {
        var code = await Services.Workers.RunAsync(() => Code, task.Stopping.Token);
        await code.CreateWriteTask(this, task).RunAsync();
    }

    private async Task ReduceAsync(HostedTask task)
    {
        using var reduce = new ReduceTask(this, task);
        await reduce.RunAsync();
    }

    private async Task<TaskState> RunStageAsync(HostedTask task)
    {
        await (task.Attempt.Task.Stage switch
        {
            TaskStage.Map => new MapTask(this, task).RunAsync(),
            TaskStage.Reduce => ReduceAsync(task),
            _ => WriteAsync(task),
        });

        // A task that was stopped during its last step has discarded its output.
        return task.State == TaskState.Running ? throw new OperationCanceledException(task.Stopping.Token) : task.State;
    }

    private async Task RunAsync(HostedTask task)
    {
        var started = Services.Time.GetTimestamp();
        using var activity = Services.Telemetry.StartTask(Plan.JobId, Plan.TraceParent, task.Attempt);
        var outcome = "done";
        string? failure = null;
        try
        {
            // Fetched once for all tasks, and again after the storage has failed.
            var build = await (_build = _build is { IsFaulted: false } ? _build : Services.Uploads.FetchAsync(Plan.Spec.Assembly));
            var isForeignCode = Plan.Spec.Assembly is not null && build?.IsOwn != true;
            if (isForeignCode && MissingCultures.Warning is { } warning)
                task.Warnings = new[] { warning };

            task.Stopping.Token.ThrowIfCancellationRequested();

            // A write task that is ready holds little, and may be committing.
            await Services.Memory.RunAsync(
                $"job {Plan.JobId}", MemoryRemedy, () => RunStageAsync(task),
                stop: () => task.State == TaskState.Running ? task.Stopping.CancelAsync() : Task.CompletedTask);
        }
        catch (OperationCanceledException) when (task.Stopping.IsCancellationRequested)
        {
            outcome = "stopped";
        }
        catch (OutputLostException)
        {
            outcome = "starved";
            task.SetFailed(null, isFatal: false);
        }
        catch (Exception e)
        {
            // The driver retries on another silo, or fails the job with this error.
            outcome = "failed";
            activity?.SetStatus(ActivityStatusCode.Error, failure = e.Message);
            Services.Logger.TaskFailed(e, Plan.JobId, task.Attempt.Task.Stage, task.Attempt.Task.Index);
            var isExplained = e is InputException or KeyTooLongException or JobCodeException or ResultException or TableException
                or MemoryExceededException;
            var isFatal = isExplained && !StoreInputs.IsTransient(e);
            var error = isExplained || e is MapFailedException ? e.Message : $"{e.GetType().Name}: {e.Message}{Failures.DetailsOf(e)}";
            task.SetFailed(error, isFatal);
        }

        var elapsed = Services.Time.GetElapsedTime(started);
        Services.Telemetry.Note(new TaskEnd(Plan.JobId, Plan.TraceParent, task.Attempt, outcome, failure, elapsed));
    }
}
