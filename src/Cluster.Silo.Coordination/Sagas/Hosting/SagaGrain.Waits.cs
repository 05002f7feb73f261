using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Due times, sleep, signals and termination.</summary>
internal sealed partial class SagaGrain
{
    /// <summary>How early a saga is activated before it is due. This spans several shard checks. Its own timer then wakes it.</summary>
    private static readonly TimeSpan WakeAhead = TimeSpan.FromMinutes(2);

    /// <summary>A sleeping saga that receives no call for a whole tick is deactivated.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(3);

    private ITimer? _alarm;
    private bool _wasCalled;

    /// <summary>Whether the shard has called, and so lists the saga. Listing it again would make the shard forget that it sleeps.</summary>
    private bool _wasResumed;

    /// <summary>The time until which the saga needs no activation, or null if it needs one now.</summary>
    private DateTimeOffset? SleepsUntil =>
        _driver is { IsIdle: true, IsPaused: false, Desired.DueAt: { } due } && due > Now + WakeAhead ? due - WakeAhead : null;

    public Task SignalAsync(SagaSignal signal, string? ifMatch, CancellationToken cancellationToken) => DecideAsync(
        record =>
        {
            var step = StepFor(record, signal);
            ThrowIfChanged(record.Steps[step].Signal is null ? ifMatch : null, record);
            var accepted = signal with { At = Now };

            // After the saga has ended, only a duplicate signal succeeds.
            return _driver is { } driver
                ? driver.Signal(step, accepted)
                : SagaWaits.Accept(record, step, accepted, isUnchecked: false, SagaRules.Standard).Refusal;
        },
        cancellationToken);

    public async Task TerminateAsync(SagaOrder order, CancellationToken cancellationToken)
    {
        await DecideAsync(
            record =>
            {
                ThrowIfChanged(record.State == SagaState.Terminated ? null : order.IfMatch, record);
                return _driver is { } driver ? driver.Terminate(order.By, order.Reason, Now) : record.EndedText;
            },
            cancellationToken);
        logger.Intervened(Id, nameof(SagaAction.Terminate), null, order.By, order.Reason);
    }

    private string ETagOf(SagaRecord record) => ETags.Of(
    [
        Id, record.Incarnation, record.State, record.Interventions is [.., var last] ? last.At.UtcTicks : 0, record.Interventions.Count,
        .. record.Steps.Select(step => step.State),
    ]);

    private void ThrowIfChanged(string? ifMatch, SagaRecord record)
    {
        if (ifMatch is not null)
            ETags.Check(ifMatch, ETagOf(record), $"saga {Id}");
    }

    /// <summary>
    /// Applies a request, and responds once the resulting record is durable. Refusals wait too, because a timeout that is not yet stored
    /// can still lose to a signal at another activation. If another activation has written, the request is applied again.
    /// </summary>
    /// <param name="decide">Applies the request to the driver. Returns the reason for a refusal, or null.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    private async Task DecideAsync(Func<SagaRecord, string?> decide, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await LoadAsync(cancellationToken);
            if (_stopping.IsCancellationRequested)
                throw new OutcomeUnknownException($"The silo of the saga {Id} is stopping. The request may have taken effect; repeat it.");
            if (_driver is null && Known is { IsSettled: false } paused)
                CreateDriver(SagaPlan.Missing, paused, isNew: false);

            Pump();
            if ((_driver?.Desired ?? Known) is not { } record)
            {
                DeactivateIfUnknown();
                throw new SagaNotFoundException($"The cluster has no saga {Id}.");
            }

            var refusal = decide(record);
            if (_driver is { } driver)
            {
                var write = driver.NextWrite;
                Pump();
                if (!await DurableAsync(driver, write, cancellationToken))
                    continue;
            }

            if (refusal is null)
                return;
            throw new SagaInterventionException(refusal);
        }
    }

    /// <summary>Returns the index of the step that waits for the signal.</summary>
    /// <exception cref="ArgumentException">There is no such step, or the payload has the wrong shape.</exception>
    private int StepFor(SagaRecord record, SagaSignal signal)
    {
        var waits = record.Steps.Index().Where(step => step.Item.Kind == SagaStepKind.Signal).ToList();
        if (waits.Find(step => step.Item.Name == signal.Name) is not (var index, not null))
        {
            var names = waits.Count == 0 ? "none" : string.Join(", ", waits.Select(step => $"'{step.Item.Name}'"));
            throw new ArgumentException($"The saga {Id} has no signal '{signal.Name}'. It takes {names}.");
        }

        // A duplicate succeeds even if the payload's type has changed since the step read it.
        var isRepeated = record.Steps[index].Signal is { } first
            && first.BaseTypes == signal.BaseTypes && SagaPayload.AreEqual(first.Payload, signal.Payload);
        if (!isRepeated && _definition?.Steps[index] is { } defined && SagaCatalog.CheckSignal(defined, signal) is { } cause)
        {
            var example = defined.Wait!.PayloadExample is { } json ? $" An example: {json}" : "";
            throw new ArgumentException($"The payload does not fit the signal '{signal.Name}': {cause}{example}");
        }

        return index;
    }

    /// <summary>Drops an idle driver if another activation has advanced the saga. An idle driver has no write that could fail.</summary>
    private async Task RefreshAsync(CancellationToken cancellationToken)
    {
        if (_driver is not { IsIdle: true, Durable: { } known } driver)
            return;
        var found = await Register.ReadAsync(cancellationToken: cancellationToken);
        var isStillIdle = driver == _driver && driver.IsIdle && ReferenceEquals(driver.Durable, known);
        if (isStillIdle && found.Value?.Stamp != known.Stamp)
        {
            StopDriving();
            (_isLoaded, _loaded) = (false, null);
        }
    }

    /// <summary>Sets the timer for at most one tick, so that it follows adjustments of the clock.</summary>
    private void SetAlarm()
    {
        if (_driver is not { IsPaused: false, Desired.DueAt: { } due })
            return;
        var never = Timeout.InfiniteTimeSpan;
        _alarm ??= services.Time.CreateTimer(_ => Post(OnTimer), null, never, never);
        _alarm.Change(TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling((due - Now).TotalMilliseconds), 1, Tick.TotalMilliseconds)), never);
    }

    private void OnTimer()
    {
        if (_driver is null || _stopping.IsCancellationRequested)
            return;
        if (_driver.Desired.DueAt <= Now)
        {
            Pump();
        }
        else if (SleepsUntil is not null && !_wasCalled)
        {
            DelayDeactivation(TimeSpan.Zero);
            DeactivateOnIdle();
        }
        else
        {
            _wasCalled = false;
            SetAlarm();
        }
    }
}
