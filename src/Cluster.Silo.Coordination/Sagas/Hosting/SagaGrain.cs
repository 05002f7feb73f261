using System.Text.Json;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Messaging;
using Cluster.Silo.Sagas.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Serialization;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Hosts one saga. Its record in a strong register is the source of truth, and every write is a compare-and-set. If two activations drive
/// the same saga, the one that took over last continues, and the other stops at its next write.
/// </summary>
[Reentrant, SagaPlacement]
[GrainType("saga")]
internal sealed partial class SagaGrain(SagaServices services, ILogger<SagaGrain> logger) : Grain, ISagaGrain, IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>The status that the index assumes for an unsettled saga until the saga reports another.</summary>
    private static readonly (SagaState State, bool NeedsAttention) AsListed = (SagaState.Running, false);

    private readonly string _activation = Guid.NewGuid().ToString("N")[..8];
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _loading = new(1);
    private bool _isLoaded;
    private SagaRecord? _loaded;
    private SagaDefinition? _definition;
    private SagaDriver? _driver;
    private string? _problem;
    private long _changes;
    private readonly ChangeSignal _changed = new();
    private TaskScheduler _scheduler = TaskScheduler.Default;
    private (SagaState State, bool NeedsAttention) _noted = AsListed;

    private string Id => this.GetPrimaryKeyString();

    private DateTimeOffset Now => services.Time.GetUtcNow();

    private Register<SagaRecord> Register => services.Registers.GetReserved<SagaRecord>(ReservedNames.Sagas + Id);

    private string Revision => $"{_activation}.{_changes}";

    /// <summary>The latest record that is known to be durable.</summary>
    private SagaRecord? Known => _driver?.Durable ?? _loaded;

    /// <summary>A settled saga can expire or be purged without a call to this grain.</summary>
    private bool IsCurrent => _isLoaded && (_driver is not null || _loaded is not { IsSettled: true });

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _scheduler = TaskScheduler.Current;
        return Task.CompletedTask;
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        StopDriving();
    }

    /// <summary>Cancels the token source but does not dispose it, because background work may still use its token.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _alarm?.Dispose();
    }

    public Task<bool?> StartAsync(SagaStart start, CancellationToken cancellationToken) => StartAsync(start, null, null, cancellationToken);

    private async Task<bool?> StartAsync(SagaStart start, int? version, SagaParent? parent, CancellationToken cancellationToken)
    {
        if (!_isLoaded)
            await CreateIfAbsentAsync(start, version, parent).WaitAsync(cancellationToken);

        while (true)
        {
            if ((await LoadAsync(needsDetails: false, cancellationToken) ?? Known) is { } known)
            {
                CheckKind(known, start);
                if (parent is not null && known.Parent != parent)
                    throw new ArgumentException($"The saga {Id} exists and is not a child of {parent.Id}.", nameof(parent));

                return known.Incarnation == start.Request;
            }

            if (_driver is null)
            {
                if (services.Catalog.Find(start.Kind, version) is not { } definition)
                    return await MoveOrRefuseAsync(start.Kind, version, cancellationToken);
                Accept(definition, start, parent);
            }

            if (await DurableAsync(cancellationToken))
                continue;
        }
    }

    /// <summary>
    /// Writes a new saga without reading first. The write fails if the saga exists. Other calls wait meanwhile, because they would take the
    /// saga for a missing one. A start that would be refused does nothing here, since it succeeds if the saga exists.
    /// </summary>
    private async Task CreateIfAbsentAsync(SagaStart start, int? version, SagaParent? parent)
    {
        using var turn = await SemaphoreTurn.TakeAsync(_loading, _stopping.Token);
        if (_isLoaded || services.Catalog.Find(start.Kind, version) is not { } definition)
            return;

        try
        {
            _version = RegisterVersion.None;
            Accept(definition, start, parent);
        }
        catch (Exception e) when (e is ArgumentException or RegisterQuotaException)
        {
            return;
        }

        await DurableAsync(_stopping.Token);
    }

    public async Task<bool?> CheckStartAsync(SagaStart start, CancellationToken cancellationToken)
    {
        if ((await LoadAsync(needsDetails: false, cancellationToken) ?? Known) is { } known)
        {
            CheckKind(known, start);
            return false;
        }

        if (services.Catalog.Find(start.Kind, version: null) is not { } definition)
            return await MoveOrRefuseAsync(start.Kind, null, cancellationToken);

        DeactivateIfUnknown();
        CheckQuota();
        _ = Data(definition, start, isChild: false);
        return true;
    }

    public Task<SagaStatus?> GetStatusAsync(string? known, TimeSpan wait, CancellationToken cancellationToken) =>
        StatusAfterAsync(() => known == Revision, wait, cancellationToken);

    public Task<SagaStatus?> GetEndAsync(TimeSpan wait, CancellationToken cancellationToken) =>
        StatusAfterAsync(() => true, wait, cancellationToken);

    public async Task<IReadOnlyList<SagaStepRun>?> GetHistoryAsync(CancellationToken cancellationToken)
    {
        await LoadAsync(cancellationToken);
        if (Known is not { } record)
        {
            DeactivateIfUnknown();
            return null;
        }

        return HistoryView.Of(record, Json(record), step => _definition?.Steps[step].Operation ?? SagaOperation.Run, TraceOf);
    }

    public async Task InterveneAsync(SagaOrder order, CancellationToken cancellationToken)
    {
        await LoadAsync(cancellationToken);
        if (Known is null && _driver is null)
            throw new SagaNotFoundException($"The cluster has no saga {Id}.");
        if (_driver is not { IsPaused: false })
        {
            throw new SagaInterventionException(_problem is null
                ? $"The saga {Id} has ended: it is {Known!.State.ToString().ToLowerInvariant()}."
                : $"The saga {Id} cannot continue: {_problem}");
        }
        if (_driver.Durable is null)
            await DurableAsync(cancellationToken);
        var driver = _driver
            ?? throw new SagaInterventionException(
                $"The saga {Id} is being taken over by another silo. Nothing was changed; try again.");
        ThrowIfChanged(order.IfMatch, driver.Desired);
        var error = order.Action switch
        {
            SagaAction.Retry => driver.Retry(order.Step, order.By, order.Reason, Now),
            SagaAction.Skip => driver.Skip(order.Step!, order.By, order.Reason, Now),
            _ => driver.Cancel(order.By, order.Reason, Now),
        };
        if (error is not null)
            throw new SagaInterventionException(error);
        logger.Intervened(Id, order.Action.ToString(), order.Step, order.By, order.Reason);
        var write = driver.NextWrite;
        Pump();
        if (!await DurableAsync(driver, write, cancellationToken))
        {
            throw new OutcomeUnknownException(
                $"Another silo took over the saga {Id} meanwhile. Its interventions show whether the request took effect.");
        }
    }

    public async Task<DateTimeOffset?> ResumeAsync(CancellationToken cancellationToken)
    {
        _wasResumed = true;
        await RefreshAsync(cancellationToken);
        await LoadAsync(cancellationToken);

        // Report the status again. The shard keeps it only in memory and may have lost it.
        _noted = AsListed;
        ReportStatus();
        return SleepsUntil;
    }

    /// <summary>Returns the status when the saga has ended, the condition no longer holds, or the time is up.</summary>
    private async Task<SagaStatus?> StatusAfterAsync(Func<bool> isWaiting, TimeSpan wait, CancellationToken cancellationToken)
    {
        await LoadAsync(cancellationToken);
        if (Known is not { } record)
        {
            DeactivateIfUnknown();
            return null;
        }

        for (Task? timeUp = null; Known is { IsFinal: false } && isWaiting();)
        {
            timeUp ??= Task.Delay(wait < MaxWait ? wait : MaxWait, services.Time, cancellationToken);
            if (await Task.WhenAny(timeUp, _changed.Next) == timeUp)
                break;
        }

        // Another activation may have taken over meanwhile. The caller's next call gets the record from there.
        cancellationToken.ThrowIfCancellationRequested();
        return StatusOf(Known ?? record);
    }

    /// <summary>Loads the record, and drives the saga if it has not settled.</summary>
    /// <exception cref="QuorumUnreachableException">The record cannot be read now.</exception>
    private async Task LoadAsync(CancellationToken cancellationToken) => await LoadAsync(needsDetails: true, cancellationToken);

    /// <summary>Unless its details are needed, an archived saga is returned instead of loaded, which needs no grain storage.</summary>
    private async Task<SagaRecord?> LoadAsync(bool needsDetails, CancellationToken cancellationToken)
    {
        _wasCalled = true;
        if (IsCurrent)
            return null;
        using var turn = await SemaphoreTurn.TakeAsync(_loading, cancellationToken);
        if (IsCurrent)
            return null;
        var found = await Register.ReadAsync(cancellationToken: cancellationToken);
        if (_loaded is { IsSettled: true } settled && settled.Incarnation == found.Value?.Incarnation)
            return null;
        if (!needsDetails && found.Value is { ArchivePage: not null } archived)
            return archived;

        var whole = found.Value?.Migrated() is { } stored
            ? await new SagaArchive(SagaShards.Of(Id), services).ExpandAsync(Id, stored)
            : null;
        (_loaded, _version) = (whole, found.Exists ? found.Version : RegisterVersion.None);
        _isLoaded = true;
        if (_loaded is { IsSettled: false } record)
        {
            TakeOver(record);
        }
        else if (_loaded is not null)
        {
            (_definition, _problem) = (services.Catalog.Find(_loaded, services.Serializer).Definition, null);
            Settle(_loaded); // The silo may have crashed between the last write and the index update.
        }

        return null;
    }

    private void DeactivateIfUnknown() => this.DeactivateSoon(() => _driver is null && _loaded is null);

    private void CheckKind(SagaRecord known, SagaStart start)
    {
        if (known.Kind != start.Kind)
            throw new ArgumentException($"The saga {Id} exists and is a '{known.Kind}'. Choose another ID.", nameof(start));
    }

    /// <summary>The platform's writes pass the quota, so that started work ends. New sagas must not.</summary>
    private void CheckQuota()
    {
        if (services.Space.ExplainIfOverQuota() is not { } reason)
            return;
        DeactivateIfUnknown();
        throw new RegisterQuotaException($"The saga {Id} was not started. {reason}");
    }

    private void Accept(SagaDefinition definition, SagaStart start, SagaParent? parent)
    {
        var data = Data(definition, start, isChild: parent is not null);
        if (parent is null)
            CheckQuota();
        Drive(definition, new SagaRecord
        {
            Kind = definition.Name,
            Version = definition.Version,
            Incarnation = start.Request,
            Steps = [.. definition.Steps.Select(step => new StepRecord { Name = step.Name, Kind = step.Kind })],
            Parent = parent,
            Data = data,
            StartedAt = Now,
            TraceParent = services.Telemetry.BeginTrace(definition.Name),
        }, isNew: true);
    }

    private byte[] Data(SagaDefinition definition, SagaStart start, bool isChild)
    {
        try
        {
            var given = start.Serialized ?? definition.FromJson(start.Json!, services.Serializer);

            // A program may have its own class for the state. A parent has the child's class, so a difference means another build.
            var data = isChild ? definition.Describe(given, services.Serializer) : definition.FromCaller(given, services.Serializer);
            SagaDefinition.CheckSize(data);
            return data;
        }
        catch (JsonException e)
        {
            throw new ArgumentException($"The state of the saga '{definition.Name}' cannot be read from this JSON: {e.Message}");
        }
        catch (Exception e) when (e is not ArgumentException)
        {
            var remedy = isChild ? "Deploy the same build to all silos." : "Start it with the type of state that the saga has.";
            throw new ArgumentException($"The state of the saga '{definition.Name}' cannot be read: {e.Message} {remedy}");
        }
    }

    private void TakeOver(SagaRecord record)
    {
        (_definition, _problem) = services.Catalog.Find(record, services.Serializer);
        if (!_wasResumed)
            services.Lister.Add(record.EntryOf(Id));

        if (_definition is null)
        {
            // Another silo may have the saga's code, or this one after a restart. The shard's next check tries again.
            logger.Blocked(Id, _problem!);
            if (services.Catalog.Find(record.Kind, record.Version) is null)
                _ = ObserveAsync(MoveAndResumeAsync(record));
            ReportStatus();
            this.DeactivateSoon(() => _driver?.Desired.Outbox is not [{ Purpose: MessagePurpose.ReportToParent }]);
            if (record.Outbox.Any(message => message.Purpose == MessagePurpose.ReportToParent))
            {
                CreateDriver(SagaPlan.Missing, record, isNew: false);
                Pump();
            }

            return;
        }

        if (!record.IsIdle)
        {
            logger.TakenOver(Id, record.Kind, record.State.ToString());
            services.Telemetry.TakenOver();
        }

        Drive(_definition, record, isNew: false);
    }

    private void Drive(SagaDefinition definition, SagaRecord record, bool isNew)
    {
        _definition = definition;
        CreateDriver(SagaCatalog.PlanOf(definition, services.Serializer), record, isNew);
        Pump();
    }

    private void CreateDriver(SagaPlan plan, SagaRecord record, bool isNew)
    {
        _driver = new SagaDriver(Guid.NewGuid(), plan, record, isNew, traceOf: TraceOf);
        services.Telemetry.Driving(1);
        DelayDeactivation(Timeout.InfiniteTimeSpan);
    }

    private StepTrace? TraceOf(int step) => _runs.GetValueOrDefault(step)?.Trace;

    /// <summary>Reports the saga's status to its index shard, for searches.</summary>
    private void ReportStatus()
    {
        if (_stopping.IsCancellationRequested || Known is not { IsSettled: false } record)
            return;
        var needsAttention = (_problem ?? MessageProblem) is not null || record.Steps.Any(record.IsStuck);
        if (_noted == (record.State, needsAttention))
            return;
        _noted = (record.State, needsAttention);
        _ = GrainFactory.GetGrain<ISagaShardGrain>(SagaShards.Of(Id)).NoteAsync(Id, record.State, needsAttention);
    }

    private SagaStatus StatusOf(SagaRecord record)
    {
        var steps = record.Steps.Select((step, index) =>
        {
            var run = _runs.GetValueOrDefault(index);
            var defined = _definition?.Steps[index];
            return new SagaStepStatus(
                step.Name,
                step.Stage ?? defined?.Stage ?? index,
                step.State,
                run?.LastError ?? step.Error,
                run?.Attempts ?? record.Runs.LastOrDefault(ended => ended.Step == index)?.Trace.Attempts ?? 0,
                step.StartedAt,
                step.EndedAt,
                run?.NextAttemptAt,
                record.IsStuck(step),
                step.CanCompensate == true || defined?.CompensateAsync is not null,
                step.Stage is null ? defined is { IsPivot: true } : step.IsPivot)
            {
                Kind = step.Kind,
                DueAt = step.DueAt == DefinedWait.Never ? null : step.DueAt,
                Signal = step.Signal,
                HasTimedOut = step.HasTimedOut,
                PayloadExample = defined?.Wait?.PayloadExample,
                ChildId = SagaChildren.IsStarted(record, index) ? SagaChildren.IdOf(Id, record, index) : null,
            };
        });
        return new SagaStatus(
            Id,
            record.Kind,
            record.Version,
            record.State,
            record.Failure,
            record.IsSettled ? null : _problem ?? MessageProblem,
            record.StartedAt,
            record.EndedAt,
            Json(record),
            [.. steps],
            record.Outbox.Count,
            record.Interventions,
            _driver is { IsPaused: false } ? services.Silo : null)
        {
            Serialized = record.Data,
            Revision = Revision,
            ETag = ETagOf(record),
        };
    }

    private string? Json(SagaRecord record)
    {
        try
        {
            return _definition?.ToJson(record.Data, services.Serializer);
        }
        catch (Exception)
        {
            // The user's getters may throw anything. The status omits a state that cannot be written as JSON.
            return null;
        }
    }
}
