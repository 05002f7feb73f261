using System.Diagnostics;
using Cluster.Data;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Planning;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Messaging;
using Cluster.Silo.Storage;
using Cluster.Silo.Stores;
using Cluster.Silo.Stores.Results;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>
/// A job. Its record in grain storage is authoritative, and every write is ETag-checked. If two activations drive the same job, the one
/// with the later epoch continues. The other stops at its next write, or when a silo rejects it.
/// </summary>
[Reentrant]
[GrainType("job")]
internal sealed partial class JobGrain(
    [PersistentState(JobGrain.StateName, "Default")] IPersistentState<StoredDocument> storage,
    [PersistentState(JobGrain.ProgressName, "Default")] IPersistentState<StoredDocument> progress,
    [FromKeyedServices("Default")] IGrainStorage grainStorage,
    JobPlanner planner,
    PipelineTables tables,
    FileStores stores,
    OutputGuard outputs,
    BuildStore builds,
    SiloCalls<IPartitionHost> hosts,
    CodeWorkers workers,
    IClusterMembershipService membership,
    DataTelemetry telemetry,
    TimeProvider time,
    ILogger<JobGrain> logger)
    : Grain, IJobGrain, IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    // Signal deactivation and a request to cancel the job, respectively.
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _cancelling = new();
    private readonly SemaphoreSlim _submitting = new(1);
    private JobRecord? _job;
    private JobDriver? _driver;
    private Task _running = Task.CompletedTask;

    private string Id => this.GetPrimaryKeyString();

    private SiloAddress Home => GrainContext.Address.SiloAddress!;

    private bool IsFinal => _job is { IsFinal: true };

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _job = await ReadOwnAsync(cancellationToken);
        _isCommitting = _job is { IsCommitting: true };
        if (_job is not null && !IsFinal)
        {
            _running = RunAsync(claim: true);
        }
        else if (_job is not null)
        {
            // The index may have missed the end, when the silo died between the two writes.
            _running = RecordInIndexAsync();
        }
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_running, _ending).WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _stopping.Dispose();
        _cancelling.Dispose();
        _submitting.Dispose();
        _saving.Dispose();
    }

    public async Task SubmitAsync(JobOptions options, CancellationToken cancellationToken)
    {
        JobOptionsValidation.ThrowIfInvalid(Id, options);
        var spec = JobSpecs.Of(options);
        CheckAccess(spec.Output);
        await tables.CheckCallerAsync(spec, cancellationToken);
        using var turn = await SemaphoreTurn.TakeAsync(_submitting, cancellationToken);
        if (_job is null)
        {
            await builds.UseAsync(spec.Assembly);
            await ForgetProgressAsync(cancellationToken);
            await SaveAsync(new JobRecord
            {
                Id = Id,
                Spec = spec,
                State = JobState.Planning,
                Epoch = 1,
                Driver = Home.ToParsableString(),
                SubmittedAt = time.GetUtcNow(),
                TraceParent = Activity.Current?.Id,
            });
            try
            {
                await RecordAsync(cancellationToken);
            }
            finally
            {
                // The job is stored, and a retry only updates the index.
                _running = RunAsync(claim: false);
            }

            return;
        }

        if (!_job.Spec.SameAs(spec))
        {
            throw new ArgumentException(
                $"The job {Id} exists and has other options. Choose another ID, or get the existing job.", nameof(options));
        }

        // This is a retry. The first call may have failed after writing the record but before updating the index.
        await RecordAsync(cancellationToken);
    }

    public async Task<JobStatus?> GetStatusAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        if (_job is null)
        {
            DeactivateIfUnknown();
            return null;
        }

        if (!IsFinal && wait > TimeSpan.Zero)
            await Task.WhenAny(_running, Task.Delay(wait < MaxWait ? wait : MaxWait, time, cancellationToken));

        return Status();
    }

    public Task<JobOptions?> GetOptionsAsync(CancellationToken cancellationToken)
    {
        if (_job is null)
            DeactivateIfUnknown();

        return Task.FromResult(_job is null ? null : JobSpecs.OptionsOf(_job.Spec));
    }

    public async Task CancelAsync(CancellationToken cancellationToken)
    {
        if (_job is null || IsFinal || _isCommitting)
            return;

        await _cancelling.CancelAsync();
        await _running.WaitAsync(cancellationToken);
        if (!IsFinal)
        {
            throw new ClusterException(
                $"The job {Id} could not be canceled now: its silo is about to stop, or its record cannot be written. Try again.");
        }
    }

    public async Task ForgetAsync(CancellationToken cancellationToken)
    {
        if (_job is null && JobRecord.Read(storage.State) is { Id: null, IsFinal: true } found)
        {
            // The request comes from the index, which had this job and no longer lists it.
            _job = await AdoptAsync(found);
        }

        if (IsFinal)
        {
            await Task.WhenAll(_running, _ending);
            await ForgetProgressAsync(cancellationToken);
            await storage.ClearStateAsync(cancellationToken);
            _job = null;
        }

        if (_job is null)
        {
            // Deactivate immediately, so that a new job with this ID does not inherit the old job's cancellation.
            DeactivateOnIdle();
        }
    }

    private void DeactivateIfUnknown() => this.DeactivateSoon(() => _job is null && _submitting.CurrentCount > 0);

    private JobStatus Status()
    {
        var job = _job!;
        var tracker = _driver?.Tracker;
        return new JobStatus(
            Id,
            job.Spec.Kind,
            job.State,
            job.Error,
            job.SubmittedAt,
            job.FinishedAt,
            job.Spec.Paths,
            job.Spec.Output,
            job.Stages ?? tracker?.Stages() ?? JobTracker.NoStages,
            job.FinalPartitions ?? tracker?.Partitions() ?? Array.Empty<PartitionStatus>(),
            job.Result);
    }
}
