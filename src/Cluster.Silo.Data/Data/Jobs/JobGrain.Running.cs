using System.Diagnostics;
using Cluster.Data;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Planning;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Orleans.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>A job's lifecycle, from planning to completion.</summary>
internal sealed partial class JobGrain
{
    /// <summary>The job fails after this many unexpected driver failures.</summary>
    public const int MaxBreakdowns = 5;

    /// <summary>Once set, the job cannot be canceled, because its file may get its final name at any moment.</summary>
    private bool _isCommitting;

    /// <summary>
    /// Drives the job until it finishes or this activation must stop, in which case another one resumes it. Does not throw.
    /// </summary>
    private async Task RunAsync(bool claim)
    {
        DelayDeactivation(Timeout.InfiniteTimeSpan);
        try
        {
            await DriveAsync(claim);
        }
        catch (Exception e) when (e is DriverFencedException or InconsistentStateException)
        {
            logger.Fenced(Id, e.Message);
            DeactivateOnIdle();
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The grain is deactivating. The next activation resumes from the stored record.
        }
        catch (Exception e)
        {
            // JobWatch reactivates an unfinished job, and the next driver resumes it.
            logger.DrivingFailed(e, Id);
            await RecordDriverFailureAsync(e);
            if (!IsFinal)
                DeactivateOnIdle();
        }
    }

    /// <summary>Counts a driver failure, and fails the job at the limit so that it is not retried forever. Does not throw.</summary>
    private async Task RecordDriverFailureAsync(Exception failure)
    {
        try
        {
            var breakdowns = _job!.Breakdowns + 1;
            await SaveAsync(_job with { Breakdowns = breakdowns });
            if (breakdowns >= MaxBreakdowns)
            {
                var output = _job.Spec.Output ?? _job.Tables?.Write?.Name;
                var written = _isCommitting && output is not null ? $" The result may or may not be in {output}." : "";
                await EndAsync(
                    JobState.Failed,
                    $"The job's driver failed {breakdowns} times, the last time with {failure.GetType().Name}: "
                        + $"{failure.Message}{written} The silos' logs have the whole error.",
                    null);
            }
        }
        catch (Exception e) when (e is InconsistentStateException || _stopping.IsCancellationRequested)
        {
            // Another driver has taken over, or the grain is deactivating, so the failure may go uncounted.
            logger.Fenced(Id, e.Message);
        }
    }

    private async Task DriveAsync(bool claim)
    {
        var followsCrash = claim && _job!.Driver is { } earlier && membership.HasCrashed(earlier);
        if (claim)
            await SaveAsync(_job! with { Epoch = _job!.Epoch + 1, Driver = Home.ToParsableString() });

        logger.Driving(Id, _job!.Spec.Kind, _job.Epoch);
        ActivityContext.TryParse(_job.TraceParent, null, out var parent);
        using var activity = telemetry.Activities.StartActivity("data.job", ActivityKind.Internal, parent);
        activity?.SetTag("cluster.data.job", Id);
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, _cancelling.Token);
        try
        {
            var isPlanned = _job.Files is not null;
            if (followsCrash && !isPlanned)
                await CountCrashAsync(done: 0);

            await PlanAsync(interrupted.Token);
            _driver = new JobDriver(
                JobPlanner.PlanOf(Id, _job, activity?.Id ?? _job.TraceParent), _job.Epoch, claim ? await EarlierProgressAsync() : null,
                hosts, membership, time, logger)
            {
                Home = Home,
                HasLostSilo = followsCrash && isPlanned,
                CountCrash = CountCrashAsync,

                // An earlier driver may have left tasks on any silo.
                MaxSilos = claim ? int.MaxValue : planner.UsefulSilos(_job.Spec, _job.Files!),
            };
            var written = await RunAsync(_driver, interrupted.Token);
            await EndAsync(JobState.Succeeded, null, written);
        }
        catch (Exception e) when (e is JobErrorException or InputException or ResultException or JobCodeException)
        {
            activity?.SetStatus(ActivityStatusCode.Error, e.Message);
            await EndAsync(JobState.Failed, e.Message, null);
        }
        catch (OperationCanceledException) when (_cancelling.IsCancellationRequested && !_stopping.IsCancellationRequested)
        {
            await EndAsync(JobState.Cancelled, null, null);
        }
    }

    private async Task<WrittenResult> RunAsync(JobDriver driver, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var noting = NoteProgressAsync(driver.Tracker, ended.Token);
        try
        {
            return await driver.RunAsync(CommitAsync, _isCommitting, cancellationToken);
        }
        catch (JobErrorException) when (_isCommitting && _job!.Tables?.Write is { } write)
        {
            // A silo may have committed and died, and a task that was rerun because of that may then have failed.
            if (await Task.Run(() => tables.FindCommitAsync(write, cancellationToken), cancellationToken) is { } committed)
                return committed;

            throw;
        }
        finally
        {
            await ended.CancelAsync();
            await noting;
            if (driver.Tracker is { Completed: null, Error: null })
                await NoteAsync(driver.Tracker);
        }
    }

    private async Task PlanAsync(CancellationToken cancellationToken)
    {
        if (_job!.Files is not null)
            return;

        var (id, spec, silos) = (Id, _job.Spec, Math.Max(1, hosts.Active.Count));
        JobInputs inputs;
        try
        {
            inputs = await workers.RunAsync(
                CodeWork.Job(id, spec.Assembly), (JobPlanner own) => own.PlanAsync(id, spec, silos, cancellationToken), cancellationToken);
        }
        catch (Exception e) when (e is ClusterException or WorkerLostException)
        {
            throw new JobErrorException(e.Message);
        }

        await SaveAsync(_job with
        {
            State = JobState.Running,
            Files = inputs.Files,
            Tables = inputs.Tables,
            SplitBytes = inputs.SplitBytes,
            Partitions = inputs.Partitions,
            Shuffles = inputs.Shuffles,
        });
    }

    /// <summary>Keeps a job that ends its silos from doing so to one after another, for ever.</summary>
    /// <exception cref="JobErrorException">The job must fail.</exception>
    private async Task CountCrashAsync(int done)
    {
        var crashes = done > _job!.DoneAtCrash ? 1 : _job.Crashes + 1;
        await SaveAsync(_job with { Crashes = crashes, DoneAtCrash = Math.Max(done, _job.DoneAtCrash) });
        if (crashes >= JobTracker.MaxFailures)
        {
            throw new JobErrorException(
                $"A silo has crashed {crashes} times while it ran this job, without progress in between. The job may be the cause, as by a "
                + "stack overflow in code that is compiled into the silos. Their standard error has the reason.");
        }
    }

    private Task CommitAsync()
    {
        _cancelling.Token.ThrowIfCancellationRequested();
        _isCommitting = true;
        return SaveAsync(_job! with { IsCommitting = true });
    }

    private async Task EndAsync(JobState state, string? error, WrittenResult? written)
    {
        var now = time.GetUtcNow();
        var job = _job!;
        var elapsed = now - job.SubmittedAt;
        var tracker = _driver?.Tracker;
        if (tracker is { Epoch: > 1 })
        {
            // The previous driver may have saved its last counts after this one started.
            await MergeProgressAsync(tracker);
        }

        var lostUploads = await FindLostUploadsAsync(state);
        var partitions = tracker?.Partitions();
        await SaveAsync(job with
        {
            State = state,
            Error = error,
            FinishedAt = now,
            Result = written is null
                ? null
                : new JobResult(
                    written.Total, written.Distinct, written.Empty, written.Top, written.Sha256, job.Files!.Count,
                    job.Files.Sum(file => file.Length), elapsed)
                {
                    Warnings = tracker!.Warnings(),
                    Rows = written.Rows,
                    TableVersion = written.TableVersion,
                },
            Stages = tracker?.Stages(),
            FinalPartitions = partitions?.Count <= JobRecord.RememberedPartitions ? partitions : null,
        });
        foreach (var warning in _job!.Result?.Warnings ?? [])
            logger.Warned(Id, warning);

        logger.Ended(Id, state.ToString(), elapsed.TotalSeconds, error);
        telemetry.JobEnded(job.Spec.Kind, state.ToString(), elapsed);
        DelayDeactivation(TimeSpan.Zero);
        _ending = Task.WhenAll(
            _driver?.CloseAsync() ?? Task.CompletedTask, RecordInIndexAsync(), AbortUploadsAsync(job.Spec.Output, lostUploads));
    }
}
