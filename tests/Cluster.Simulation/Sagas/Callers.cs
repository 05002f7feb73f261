using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Sagas;

/// <summary>Sends signals and terminations through random silos, and checks the responses against each saga's final record.</summary>
internal sealed class Callers(SagaWorld world)
{
    /// <summary>The value that a wait records in the state when it times out. Signal payloads are 1 and 2.</summary>
    public const byte TimedOut = 0;

    private readonly List<(int Saga, int Step, byte Payload, bool IsAccepted, bool WasEarly)> _answers = [];
    private readonly Dictionary<int, SagaRecord> _terminated = [];

    public void Call(SimulatedNode silo)
    {
        var random = world.World.Random;
        var saga = random.Pick(world.Sagas);
        if (silo.Process is not SiloProcess process || silo.IsPaused || !world.Exists(saga.Number))
            return;
        var waits = Enumerable.Range(0, saga.Plan.Steps.Count).Where(step => saga.KindOf(step) == SagaStepKind.Signal).ToList();
        if (random.Chance(0.02))
        {
            process.Call(saga.Number).Terminate();
        }
        else if (waits.Count > 0 && random.Chance(0.6))
        {
            var (step, payload) = (random.Pick(waits), (byte)(random.Chance(0.7) ? 1 : 2));
            var isEarly = world.Stored(saga)?.Steps[step].State == SagaStepState.Waiting;
            var signal = new SagaSignal($"s{step}", $"{payload}", "caller", default);
            process.Call(saga.Number).Signal(step, signal, refusal => _answers.Add((saga.Number, step, payload, refusal is null, isEarly)));
        }
    }

    /// <summary>A termination was acknowledged: from here on the record must not change.</summary>
    public void Terminated(SimulatedSaga saga) => _terminated[saga.Number] = world.Stored(saga) is { IsFinal: true } record
        ? record
        : throw new SimulationFailedException($"the termination of saga {saga.Number} was acknowledged, and the saga has not ended");

    public SeedSummary Check(SimulatedSaga saga, SagaRecord record, SeedSummary summary)
    {
        if (_terminated.TryGetValue(saga.Number, out var then) && (then.State != record.State || !then.Steps.SequenceEqual(record.Steps)))
            throw new SimulationFailedException($"saga {saga.Number} went on after its termination");
        foreach (var step in Enumerable.Range(0, record.Steps.Count)
            .Where(step => saga.KindOf(step) is SagaStepKind.Delay or SagaStepKind.Signal))
        {
            var wait = record.Steps[step];
            Require(wait.Kind == saga.KindOf(step), "has lost its kind");
            Require(wait.State != SagaStepState.Running, "still waits");
            Require(wait.State == SagaStepState.Done || record.State != SagaState.Completed, "is not done, and the saga is completed");
            Require(wait is { DueAt: null } or { StartedAt: null } || wait.DueAt == wait.StartedAt + saga.LengthOf(step), "began again");
            Require(!(wait.Signal?.At >= wait.DueAt), "took a signal after its due time");
            var isDelayOver = wait is { Kind: SagaStepKind.Delay, State: SagaStepState.Done };
            Require(!isDelayOver || wait.EndedAt >= wait.StartedAt + saga.LengthOf(step), "ended early");

            var answers = _answers.Where(answer => answer.Saga == saga.Number && answer.Step == step).ToList();
            var applied = record.Data.Chunk(2).Where(pair => pair[0] == step).Select(pair => pair[1]).ToList();
            Require(applied.Count == (wait is { Kind: SagaStepKind.Signal, State: SagaStepState.Done } ? 1 : 0), "was not applied once");
            foreach (var (_, _, payload, isAccepted, _) in answers)
            {
                Require(isAccepted == (wait.Signal?.Payload == $"{payload}"), $"said {isAccepted} to signal {payload}, but has another");
                Require(applied.All(one => isAccepted == (one == payload)), $"said {isAccepted} to signal {payload}, but applied another");
                Require(!(isAccepted && wait.HasTimedOut), "took a signal and timed out");
            }

            var accepted = answers.Count(answer => answer.IsAccepted);
            summary = summary.With("delays", isDelayOver ? 1 : 0)
                .With("signals", applied.Count(payload => payload != TimedOut))
                .With("early signals", answers.Count(answer => answer is { IsAccepted: true, WasEarly: true }))
                .With("repeated signals", Math.Max(0, accepted - 1))
                .With("late signals", wait.HasTimedOut ? answers.Count : 0)
                .With("signals while paused", wait is { Signal.By: "paused", State: SagaStepState.Done } ? 1 : 0)
                .With("late while paused", wait.IsOverdue ? 1 : 0)
                .With("time-outs", wait.HasTimedOut ? 1 : 0)
                .With("interrupted waits", wait is { State: SagaStepState.Refused, HasTimedOut: false } ? 1 : 0);

            void Require(bool holds, string otherwise)
            {
                if (!holds)
                    throw new SimulationFailedException($"wait {step} of saga {saga.Number} {otherwise}");
            }
        }

        return summary;
    }
}
