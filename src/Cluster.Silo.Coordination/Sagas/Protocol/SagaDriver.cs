using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// The state machine of one saga. It receives the outcomes of writes, attempts and deliveries, and returns the effects to execute next. It
/// holds a durable record and a desired one. One write is in flight at a time, and changes made meanwhile share the next. An attempt starts
/// only after the durable record marks its step as started.
/// </summary>
/// <remarks>Not thread-safe. A driver that takes over first writes a claim, which fences out the previous driver.</remarks>
internal sealed partial class SagaDriver : IAttempts
{
    private readonly SagaPlan _plan;
    private readonly SagaRules _rules;
    private readonly Guid _id;
    private readonly Func<int, StepTrace?>? _traceOf;
    private readonly List<SagaEffect> _effects = [];

    // The steps with an unfinished Run or Compensate effect. The value is true once the effect is withdrawn.
    private readonly Dictionary<int, bool> _inFlight = [];
    private readonly HashSet<string> _delivering = new(StringComparer.Ordinal);

    // The steps that were running when this driver took over. The outcome of their earlier attempts is unknown.
    private readonly HashSet<int> _inherited = [];
    private readonly HashSet<int> _begun = [];
    private SagaRecord _desired;
    private SagaRecord? _saving;
    private long _writes;
    private bool _isFenced;
    private bool _isSettled;

    /// <summary>Creates a driver for a stored saga or a new one.</summary>
    /// <param name="id">A unique ID for this driver.</param>
    /// <param name="plan">The steps.</param>
    /// <param name="record">The stored record, or a new one in which no step has started.</param>
    /// <param name="isNew">Whether the record has yet to be stored.</param>
    /// <param name="rules">The protocol rules, or null for the standard ones.</param>
    /// <param name="traceOf">Returns the attempts of a running step, for the history.</param>
    public SagaDriver(Guid id, SagaPlan plan, SagaRecord record, bool isNew, SagaRules? rules = null, Func<int, StepTrace?>? traceOf = null)
    {
        (_id, _plan, _rules, _desired, _traceOf) = (id, plan, rules ?? SagaRules.Standard, record, traceOf);

        // An idle saga needs no claim: whatever this driver does next begins with a write.
        var needsClaim = _rules.ClaimsFirst && !record.IsIdle;
        Durable = isNew || needsClaim ? null : record;
        _inherited.UnionWith(Enumerable.Range(0, record.Steps.Count)
            .Where(step => record.Steps[step] is { State: SagaStepState.Running, Kind: SagaStepKind.Action }));
        if (!_rules.KeepsDueTimes)
            _desired = record with { Steps = [.. record.Steps.Select(step => step.IsAsleep ? step with { DueAt = null } : step)] };
        if (!IsPaused && !record.IsFinal)
            _desired = SagaBuilds.Adopt(plan, _desired);

        _isSettled = !isNew && record.IsSettled;
    }

    /// <summary>The latest durable record. Null until this driver's first write completes, unless it took over an idle saga.</summary>
    public SagaRecord? Durable { get; private set; }

    /// <summary>The desired record, including changes that are not yet durable.</summary>
    public SagaRecord Desired => _desired;

    /// <summary>The number of the write that covers all changes so far.</summary>
    public long NextWrite => NeedsSaving ? _writes + 1 : _writes;

    /// <summary>The number of the last write that is durable.</summary>
    public long LastWrite { get; private set; }

    /// <summary>Whether another driver has written. A fenced driver produces no more effects.</summary>
    public bool IsFenced => _isFenced;

    /// <summary>Whether the saga is durably waiting, so that this driver can be dropped and another created later.</summary>
    public bool IsIdle => !IsBusy && Durable is { IsIdle: true } && !NeedsSaving;

    /// <summary>Whether a write or an attempt is in flight.</summary>
    private bool IsBusy => _saving is not null || _inFlight.Count > 0;

    /// <summary>The driver has no plan. It stores signals and terminations and reports to the parent, but runs no step.</summary>
    public bool IsPaused => _plan.Steps.Count == 0;

    private bool NeedsSaving => (_saving ?? Durable) is not { } written || !EqualsIgnoringStamp(written, _desired);

    /// <summary>Advances the saga and returns the effects to execute.</summary>
    public IReadOnlyList<SagaEffect> Advance(DateTimeOffset now)
    {
        if (_isFenced || _isSettled)
            return [];
        _desired = SagaChildren.Advance(IsPaused ? _desired : SagaTransitions.Advance(_plan, _desired, this, now, _rules), _rules);
        if (_desired.State == SagaState.Compensating)
            WithdrawForward();
        if (_saving is null && NeedsSaving)
        {
            _saving = _desired = _desired.Fitted() with { Stamp = new WriteStamp(_id, ++_writes) };
            _effects.Add(new SagaEffect.Save(_saving));
        }

        Begin();
        if (!IsBusy && Durable is { IsSettled: true } && !NeedsSaving)
        {
            _isSettled = true;
            _effects.Add(new SagaEffect.Settle());
        }

        var effects = _effects.ToArray();
        _effects.Clear();
        return effects;
    }

    /// <summary>Records that the pending write is durable.</summary>
    public void Saved()
    {
        Durable = _saving;
        LastWrite = _writes;
        _saving = null;
    }

    /// <summary>Records that the pending write failed because another driver has written.</summary>
    public void Fenced() => _isFenced = true;

    bool IAttempts.IsInFlight(int step) => _inFlight.ContainsKey(step);

    bool IAttempts.MayHaveBegun(int step) => _begun.Contains(step) || _inherited.Contains(step);

    /// <summary>Emits the attempts and deliveries that the durable record allows and that are not already running.</summary>
    private void Begin()
    {
        if ((_rules.RunsDurableStepsOnly ? Durable : _desired) is not { } allowed)
            return;
        for (var step = 0; step < _desired.Steps.Count; step++)
        {
            var state = _desired.Steps[step].State;
            if (IsPaused || _inFlight.ContainsKey(step))
                continue;
            if (allowed.Steps[step].State != state || allowed.Steps[step].IsAsleep)
                continue;
            if (state == SagaStepState.Running && _desired.State == SagaState.Running)
            {
                _inFlight.Add(step, false);
                _begun.Add(step);
                _effects.Add(new SagaEffect.Run(step, _inherited.Contains(step)));
            }
            else if (state == SagaStepState.Compensating)
            {
                _inFlight.Add(step, false);
                _effects.Add(new SagaEffect.Compensate(step));
            }
        }

        var deliverable = allowed.Outbox.Where(message => !IsPaused || message.Purpose == MessagePurpose.ReportToParent);
        foreach (var message in deliverable.Where(message => _desired.Outbox.Contains(message) && _delivering.Add(message.Key)))
            _effects.Add(new SagaEffect.Deliver(message));
    }

    private void WithdrawForward()
    {
        foreach (var step in _inFlight.Where(attempt => !attempt.Value && _desired.Steps[attempt.Key].State == SagaStepState.Running)
            .Select(attempt => attempt.Key).ToArray())
        {
            Withdraw(step);
        }
    }

    private void Withdraw(int step)
    {
        _inFlight[step] = true;
        _effects.Add(new SagaEffect.Withdraw(step));
    }

    private static bool EqualsIgnoringStamp(SagaRecord one, SagaRecord other) => one == other with { Stamp = one.Stamp };
}
