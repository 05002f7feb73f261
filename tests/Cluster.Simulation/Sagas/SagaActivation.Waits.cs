using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Simulation.Sagas;

/// <summary>Due times, sleep, signals and termination, as the grain handles them.</summary>
internal sealed partial class SagaActivation
{
    private readonly List<(long Write, Action Answer)> _callers = [];
    private bool _hasAlarm;
    private bool _wasSettled;

    /// <summary>Submits a signal. The callback gets the refusal reason or null, and is not called if the activation ends first.</summary>
    public void Signal(int step, SagaSignal signal, Action<string?> answer) =>
        Decide(driver => driver.Signal(step, signal with { At = Now, By = driver.IsPaused ? "paused" : signal.By }), answer);

    public void Terminate() => Decide(driver => driver.Terminate("operator", "no longer wanted", Now), Terminated);

    private void TerminateWithoutCode(SagaRecord record)
    {
        _driver = new SagaDriver(world.World.Random.NextGuid(), SagaPlan.Missing, record, isNew: false, world.Rules);
        AnswerWhenDurable(_driver.Terminate("operator", "its code is gone", Now), Terminated);
        StopSoon();
    }

    /// <summary>Occasionally simulates a build that lacks the saga's compensations.</summary>
    private SagaPlan PlanFor(SagaRecord? record)
    {
        if (record is null || !world.IsTroubled || !world.World.Random.Chance(0.1))
            return saga.Plan;

        StopSoon();
        var changed = saga.Plan with { Steps = [.. saga.Plan.Steps.Select(step => step with { CanCompensate = false })] };
        return world.Fault == SagaFault.RunsChangedBuild || SagaBuilds.Difference(changed, record) is null ? changed : SagaPlan.Missing;
    }

    private void StopSoon() => node.After(TimeSpan.FromMilliseconds(300), () => HasStopped = true);

    private void Terminated(string? refusal)
    {
        if (refusal is null)
            world.Callers.Terminated(saga);
    }

    private void Decide(Func<SagaDriver, string?> decide, Action<string?> answer)
    {
        if (HasStopped)
            return;
        if (_driver is null)
        {
            node.After(TimeSpan.FromMilliseconds(5), () => Decide(decide, answer));
            return;
        }

        Step();
        AnswerWhenDurable(decide(_driver), answer);
    }

    private void AnswerWhenDurable(string? refusal, Action<string?> answer)
    {
        var isAtOnce = _wasSettled || world.Fault == SagaFault.AnswersBeforeDurable;
        _callers.Add((isAtOnce ? 0 : _driver!.NextWrite, () => answer(refusal)));
        Step();
        AnswerCallers();
    }

    private void AnswerCallers()
    {
        foreach (var caller in _callers.Where(caller => caller.Write <= _driver!.LastWrite))
            caller.Answer();
        _callers.RemoveAll(caller => caller.Write <= _driver!.LastWrite);
    }

    /// <summary>Simulates the user's handler, which records the signal or the timeout in the state.</summary>
    private void ApplySignal(int step)
    {
        var payload = _driver!.Desired.Steps[step].Signal is { } signal ? (byte)(signal.Payload[0] - '0') : Callers.TimedOut;
        node.After(TimeSpan.FromMilliseconds(1), () =>
        {
            _driver.Succeeded(step, data => [.. data, (byte)step, payload], [], Now);
            Step();
        });
    }

    private void SetAlarm()
    {
        if (_hasAlarm || _driver!.IsPaused || _driver.Desired.DueAt is not { } due)
            return;
        _hasAlarm = true;
        node.After(TimeSpan.FromMilliseconds(Math.Clamp((due - Now).TotalMilliseconds, 1, 100)), () =>
        {
            // An idle activation may be deactivated. A later activation resumes the saga.
            (_hasAlarm, HasStopped) = (false, HasStopped || (_driver.IsIdle && world.World.Random.Chance(0.3)));
            Step();
        });
    }
}
