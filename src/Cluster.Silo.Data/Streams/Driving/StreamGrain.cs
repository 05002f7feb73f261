using Cluster.Silo.Compute;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Messaging;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Orleans.Concurrency;

namespace Cluster.Silo.Streams.Driving;

/// <summary>
/// Hosts the driver of one stream. If two activations exist briefly, the first to store a record continues, and the silos reject the other.
/// </summary>
[Reentrant]
[GrainType("stream")]
internal sealed class StreamGrain(
    StreamServices services, BuildStore builds, SourceCleanup cleanup, CodeWorkers workers, IClusterMembershipService membership,
    RetainedLog log) : Grain, IStreamGrain, IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>A stream that cannot end its epoch in this time stops at its last one.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromMinutes(1);
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _changing = new(1);
    private StreamStorage _storage = null!;
    private StoredStream? _stream;
    private IStreamDriving? _cluster;
    private bool _isIsolated;
    private string? _leftBehind;
    private Guid? _lastStart;
    private long? _stoppingSince;
    private CancellationTokenSource? _aborting;
    private Task _driving = Task.CompletedTask;

    private string Name => this.GetPrimaryKeyString();

    private IStreamIndexGrain Names => GrainFactory.GetGrain<IStreamIndexGrain>(0);

    private StoredStream? Current => _cluster is null ? _stream : _stream! with { Record = _cluster.Record };

    private bool IsRunning => Current?.Record.Phase == StreamPhase.Running;

    private IStreamDriving? RunningDriver => IsRunning ? _cluster : null;

    private StreamStatus? Status => Current is { } stream
        ? (RunningDriver?.StatusOf(stream) ?? StreamStatuses.Of(stream, null)) with { RetainedLogBytes = log.Of(stream.Plan) }
        : null;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _storage = new StreamStorage(this.GetGrainId(), services.Storage, services.Time, services.Logger);
        _stream = await _storage.ReadAsync();
        if (_stream is not null && await DescribeAsync(_stream.Plan) is var plan && plan != _stream.Plan)
        {
            // Store the description now. Without uploads, the next build replaces the only copy of these types.
            var described = _stream with { Plan = plan };
            _stream = await _storage.WriteAsync(described, cancellationToken) ? described : await _storage.ReadAsync();
        }

        _isIsolated = await workers.IsolatesAsync(_stream?.Plan.Assembly);
        if (_stream?.Record.Phase == StreamPhase.Running)
            Drive(_stream);
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await _driving.WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _aborting?.Dispose();
        _stopping.Dispose();
        _changing.Dispose();
    }

    public Task StartAsync(StreamPlan plan, StreamPiece[] mayDrop, CancellationToken cancellationToken) => ChangeAsync(
        async () =>
        {
            var isRunning = IsRunning && _stream!.Plan.IsSameBuild(plan);
            if (!isRunning && plan.Revision != _lastStart)
                await StartAsync(plan, mayDrop);

            _lastStart = plan.Revision;
        },
        cancellationToken);

    public Task<StreamLocation?> LocateAsync(CancellationToken cancellationToken) => Task.FromResult(
        Current is var (plan, _, record)
            ? new StreamLocation(
                plan, record.Run, record.Epoch, record.Watermark, IsRunning ? record.Silos : [], record.State,
                record.Rewound ?? record.Watermarks)
            {
                IsFilling = record.IsFilling,
                HasFault = record.Phase == StreamPhase.Failed || (IsRunning && _cluster is { HasFault: true }),
            }
            : null);

    public Task<StreamStatus?> GetStatusAsync(CancellationToken cancellationToken)
    {
        if (_stream is null)
            this.DeactivateSoon(() => _stream is null && _changing.CurrentCount > 0);

        return Task.FromResult(Status);
    }

    public async Task<bool> StopAsync(string? ifMatch, CancellationToken cancellationToken)
    {
        var timeout = StartStopTimeout();
        await ChangeAsync(() => IsRunning ? IfMatchAsync(ifMatch, () => TryStopAsync(timeout)) : Task.CompletedTask, cancellationToken);
        return !IsRunning;
    }

    public async Task<DeadLetter?> SkipAsync(string? ifMatch, CancellationToken cancellationToken)
    {
        DeadLetter? letter = null;
        await ChangeAsync(
            async () =>
            {
                ThrowIfChanged(ifMatch);
                var driver = RunningDriver;
                if ((driver?.Held ?? Current?.Record.Held) is { } held)
                {
                    letter = held.Letter;
                    await AlterAsync(record => record.Skipping(held), runs: Current!.Record.Phase != StreamPhase.Stopped);
                }
                else if (Current is var (plan, _, record) && MirrorStatus.Skip(plan, record, driver?.CopyProblems) is var (next, skipped))
                {
                    letter = skipped;
                    await AlterAsync(stream => stream.Plan.Revision == plan.Revision ? stream with { Plan = next } : throw Conflict());
                }
            },
            cancellationToken);
        return letter;
    }

    public async Task<bool> RewindAsync(long time, string? ifMatch, CancellationToken cancellationToken)
    {
        await ChangeAsync(
            () => IfMatchAsync(ifMatch, () => _stream is null ? Task.CompletedTask : AlterAsync(one => one.RewoundTo(time), IsRunning)),
            cancellationToken);
        return _stream is not null;
    }

    public Task ForgetAsync(string? ifMatch, CancellationToken cancellationToken) =>
        ChangeAsync(() => IfMatchAsync(ifMatch, DeleteAsync), cancellationToken);

    public async Task<StreamPlan> CreateAsync(StreamPlan plan, CancellationToken cancellationToken)
    {
        await ChangeAsync(
            async () =>
            {
                if (_stream is null)
                {
                    await CheckAsync(plan);
                    await Names.AddAsync(Name, cancellationToken);
                    await RunAsync(NewStream(plan with { Format = 2 }));
                }

                plan = _stream!.Plan;
            },
            cancellationToken);
        return plan;
    }

    public async Task<bool> ResumeAsync(Guid life, CancellationToken cancellationToken)
    {
        await ChangeAsync(() => _stream?.Plan.Life == life && !IsRunning ? RunAsync(Current!) : Task.CompletedTask, cancellationToken);
        return _stream?.Plan.Life == life;
    }

    public async Task<bool> ReviseAsync(Guid revision, StreamPlan plan, CancellationToken cancellationToken)
    {
        await ChangeAsync(
            async () =>
            {
                if (_stream?.Plan is { } before && before.Revision == revision)
                {
                    await AlterAsync(stream => stream.Plan.Revision == revision ? stream with { Plan = plan } : throw Conflict());
                    await services.Documents(Name, _stopping.Token).DeleteAsync((before.Documents ?? []).Except(plan.Documents ?? []));
                }
            },
            cancellationToken);
        return _stream?.Plan.Revision == plan.Revision;
    }

    public async Task<bool> DropAsync(Guid life, CancellationToken cancellationToken)
    {
        var timeout = StartStopTimeout();
        await ChangeAsync(
            async () =>
            {
                if (_stream?.Plan.Life == life)
                {
                    await TryStopAsync(timeout);
                    await DeleteAsync();
                    await (_stream is null ? Names.RemoveAsync(Name, cancellationToken) : Task.CompletedTask);
                }
            },
            cancellationToken);
        return _stream?.Plan.Life != life;
    }

    private async Task StartAsync(StreamPlan plan, StreamPiece[] mayDrop)
    {
        // The stored keys and results were computed under the first culture, so an upgrade keeps it.
        plan = plan with { Culture = (_stream?.Plan ?? plan).Culture };
        await builds.UseAsync(plan.Assembly);
        plan = plan with { Life = Guid.NewGuid(), Revision = Guid.NewGuid(), Format = 2 };
        await CheckAsync(plan);
        var stream = Current ?? NewStream(plan);
        var before = stream.Plan;
        stream = stream.Plan.IsSameBuild(plan)
            ? stream with { Plan = await DescribeAsync(stream.Plan) }
            : await UpgradeAsync(plan, mayDrop);
        await RunAsync(stream);
        await cleanup.RunAsync(before, stream.Plan, _stopping.Token);
    }

    private StoredStream NewStream(StreamPlan plan) => new(plan, services.Time.GetUtcNow(), new StreamRecord { IsFilling = true });

    private async Task RunAsync(StoredStream stream)
    {
        await _driving;
        _isIsolated = await workers.IsolatesAsync(stream.Plan.Assembly);
        var record = stream.Record with { Phase = StreamPhase.Running, Failures = 0, Crashes = 0, Error = null, Held = null };
        await SaveAsync(stream with { Record = record });
        Drive(_stream!);
    }

    private async Task DeleteAsync()
    {
        if (Current?.Record is { } record && !IsRunning)
        {
            // The ETag check proves that no other activation runs the stream. Drop slots before the record, so that a crash leaks none.
            await _driving;
            await SaveAsync(Current);
            var left = await cleanup.RunAsync(_stream!.Plan, null, _stopping.Token);
            var documents = record.Documents.Concat(record.Abandoned).Concat(_stream!.Plan.Documents ?? []);
            await _storage.ClearAsync();
            (_stream, _cluster) = (null, null);
            _leftBehind = record.Parts.Values.Any(part => part.Position.Length > 0) ? left : null;
            await services.Documents(Name, _stopping.Token).DeleteAsync(documents);
        }

        // A client hedges a slow call and accepts either response, so the duplicate call must report this too.
        if (_stream is null && _leftBehind is not null)
            throw new ClusterException($"The stream {Name} is forgotten. {_leftBehind}");
    }

    private async Task ChangeAsync(Func<Task> change, CancellationToken cancellationToken)
    {
        using var turn = await SemaphoreTurn.TakeAsync(_changing, cancellationToken);
        await change();
    }

    private Task IfMatchAsync(string? ifMatch, Func<Task> change)
    {
        ThrowIfChanged(ifMatch);
        return change();
    }

    private void ThrowIfChanged(string? ifMatch)
    {
        if (ifMatch is not null && Status is { } status)
            ETags.Check(ifMatch, status.ETag, $"stream {Name}");
    }

    private Task AlterAsync(Func<StreamRecord, StreamRecord> alter, bool runs) =>
        AlterAsync(stream => stream with { Record = alter(runs ? stream.Record with { Phase = StreamPhase.Running } : stream.Record) });

    /// <summary>Aborts the driver, changes the stream and starts a new driver. The stream is not stored as stopped in between.</summary>
    private async Task AlterAsync(Func<StoredStream, StoredStream> alter)
    {
        await (_aborting?.CancelAsync() ?? Task.CompletedTask);
        await _driving;
        try
        {
            // Reread the stream, because the driver may have been aborted during a write.
            await SaveAsync(alter(await _storage.ReadAsync() ?? throw Conflict()));
        }
        catch
        {
            DeactivateOnIdle();
            throw;
        }

        if (IsRunning)
            Drive(_stream!);
    }

    /// <summary>Stops the old build, and returns the stream migrated to the new one.</summary>
    private async Task<StoredStream> UpgradeAsync(StreamPlan plan, StreamPiece[] mayDrop)
    {
        var change = new PlanChange(await DescribeAsync(_stream!.Plan), plan);

        // The client may have seen the pieces before they were described.
        if (change.Dropped.Select(IdentityOf).Except(mayDrop.Select(IdentityOf)).Any())
        {
            throw new ArgumentException(
                $"The stream {Name} has another pipeline, and this one would drop: "
                + $"{string.Join("; ", change.Dropped.Select(piece => piece.Title))}. "
                + string.Concat(change.Differences.Select(difference => $"{difference} "))
                + "If that is intended, call PlanUpgradeAsync and ApplyAsync. Otherwise choose another name.");
        }

        while (IsRunning)
            await (_driving.IsCompleted ? throw Conflict() : TryStopAsync(StartStopTimeout()));

        if (Current!.Record.Results.Count > 0 && change.Changed.FirstOrDefault(piece => piece.Kind == PieceKind.Sink) is { } sink)
        {
            throw new ArgumentException(
                $"The stream {Name} has stopped with rows of the old type for the {sink.Title}. "
                + $"Let a build with that type publish them first.");
        }

        var (next, record) = change.Apply(Current.Record);

        // With other tables or row types, the results are empty until a new snapshot is complete.
        var mayBeEmpty = next.Of(PieceKind.Source).Any(MirrorStatus.IsDatabase);
        return new StoredStream(next, _stream.StartedAt, record with { IsFilling = record.IsFilling || mayBeEmpty });

        static (string, string, string, int) IdentityOf(StreamPiece piece) => (piece.Title, piece.Form, piece.Detail, piece.Slot);
    }

    /// <summary>Describes the types of a plan that a version up to 0.3 stored, from the build that it names.</summary>
    private async Task<StreamPlan> DescribeAsync(StreamPlan plan)
    {
        try
        {
            return plan.IsDescribed() || plan.Sql is not null
                ? plan
                : await StreamCodeCalls.RunAsync(workers, plan, calls => calls.DescribeAsync(plan), _stopping.Token);
        }
        catch (Exception e) when (e is not OrleansException)
        {
            // The build is missing or broken, which a run reports. It must remain possible to stop, forget or upgrade the stream.
            services.Logger.NotDescribed(e, Name);
            return plan;
        }
    }

    /// <summary>
    /// Starts before the call queues for its turn. A client repeats a slow call every second, so the waits would otherwise add up.
    /// </summary>
    private Task StartStopTimeout() => Task.Delay(MaxWait, services.Time);

    /// <summary>Asks the driver to stop, and waits until the timeout. Aborts a driver that is stuck or takes too long.</summary>
    private async Task TryStopAsync(Task timeout)
    {
        if (!IsRunning || _cluster is not { } cluster)
            return;

        cluster.Stop();
        var since = _stoppingSince ??= services.Time.GetTimestamp();
        await Task.WhenAny(_driving, timeout);
        if (IsRunning && (cluster.IsStuck || services.Time.GetElapsedTime(since) > StopTimeout))
        {
            var (problem, held) = (cluster.Problem, cluster.Held);
            await _aborting!.CancelAsync();
            await _driving;
            await SaveAsync(Current! with { Record = cluster.Record with { Phase = StreamPhase.Stopped, Error = problem, Held = held } });
            await new StreamSilos(_stream!, _storage, services, membership, _stopping.Token).CloseAsync();
            DelayDeactivation(TimeSpan.Zero);
        }
    }

    private async Task SaveAsync(StoredStream stream) =>
        (_stream, _cluster) = (await _storage.WriteAsync(stream, _stopping.Token) ? stream : throw Conflict(), null);

    private ClusterException Conflict()
    {
        DeactivateOnIdle();
        return new ClusterException($"The stream {Name} was changed by another call at the same time. Try again.");
    }

    /// <summary>Verifies that this silo can run the stream before it starts.</summary>
    private async Task CheckAsync(StreamPlan plan)
    {
        using var timeout = new CancellationTokenSource(CheckTimeout, services.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping.Token);
        try
        {
            var before = _stream?.Plan;
            await StreamCodeCalls.RunAsync(workers, plan, calls => calls.CheckAsync(plan, before, limit.Token), limit.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new ArgumentException(
                $"The stream's check has not ended after {CheckTimeout.TotalSeconds:N0} s. A source or a sink does not answer, or a static "
                + "initializer does not return.");
        }
        catch (Exception e) when (e is not AccessDeniedException)
        {
            throw new ArgumentException($"The stream cannot run on the silos: {e.Message}");
        }
    }

    private void Drive(StoredStream stream)
    {
        // Cancel the previous driver's membership watch.
        _aborting?.Cancel();
        _aborting?.Dispose();
        _aborting = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        _stoppingSince = null;
        _cluster = _isIsolated
            ? new IsolatedDriver(stream, _storage, workers, services, membership, _aborting.Token)
            : new StreamSilos(stream, _storage, services, membership, _aborting.Token);
        DelayDeactivation(Timeout.InfiniteTimeSpan);
        _driving = DriveAsync(_cluster, _aborting.Token);
    }

    /// <summary>Runs the driver until the stream ends or another activation takes over. Does not throw.</summary>
    private async Task DriveAsync(IStreamDriving cluster, CancellationToken ending)
    {
        try
        {
            // The stream engine runs off the grain's scheduler.
            await Task.Run(cluster.DriveAsync, ending);
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            // The driver was canceled. The next one resumes from the stored record.
            return;
        }
        catch (Exception e)
        {
            // The stream has not ended. StreamWatch reactivates the grain, which starts a new driver.
            services.Logger.DrivingFailed(e, Name);
        }

        if (cluster.Record.Phase == StreamPhase.Running)
            DeactivateOnIdle();
        else
            DelayDeactivation(TimeSpan.Zero);
    }
}
