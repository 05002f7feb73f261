using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Sagas;

/// <summary>A saga of a random shape.</summary>
internal sealed class SimulatedSaga
{
    private readonly HashSet<int> _cannotUndo = [];
    private readonly Dictionary<int, (SagaStepKind Kind, TimeSpan Length)> _waits = [];

    public SimulatedSaga(int number, SeededRandom random, bool mayHaveChild)
    {
        Number = number;
        var steps = new List<PlannedStep>();
        var stages = 1 + random.Next(4);
        var pivot = random.Chance(0.4) ? random.Next(stages + 1) : -1;
        var stage = 0;
        var pointOfNoReturn = int.MaxValue;
        for (var i = 0; i <= stages; i++)
        {
            if (i == pivot)
            {
                steps.Add(new PlannedStep($"s{steps.Count}", stage++, CanCompensate: false, IsPivot: true));
                pointOfNoReturn = stage;
            }

            if (i == stages)
                break;
            var width = random.Chance(0.4) ? 2 + random.Next(2) : 1;
            for (var parallel = 0; parallel < width; parallel++)
            {
                var step = new PlannedStep($"s{steps.Count}", stage, CanCompensate: stage < pointOfNoReturn);
                steps.Add(random.Chance(0.25) ? Waiting(step, steps.Count, random) : step);
            }

            stage++;
        }

        if (mayHaveChild && random.Chance(0.3) && random.Next(steps.Count) is var child && !steps[child].IsPivot)
        {
            ChildStep = child;
            _waits[child] = (SagaStepKind.Child, default);
            steps[child] = steps[child] with { CanCompensate = false, DueAt = (_, _) => DefinedWait.Never };
        }

        Plan = new SagaPlan(steps, Math.Min(pointOfNoReturn, stage));
        for (var step = 0; step < steps.Count; step++)
        {
            if (random.Chance(0.03))
                _cannotUndo.Add(step);
        }
    }

    public int Number { get; }

    public SagaPlan Plan { get; }

    /// <summary>The step that runs the saga with the next number as its child, or null.</summary>
    public int? ChildStep { get; }

    /// <summary>Whether a start from the saga's parent has reached a silo.</summary>
    public bool WasStarted { get; set; }

    /// <summary>The steps that an operator has skipped, while running or compensating.</summary>
    public HashSet<int> Skipped { get; } = [];

    public bool CannotUndo(int step) => _cannotUndo.Contains(step);

    /// <summary>Every third step sends a message.</summary>
    public bool Sends(int step) => step % 3 == 0 && KindOf(step) == SagaStepKind.Action;

    public SagaStepKind KindOf(int step) => _waits.GetValueOrDefault(step).Kind;

    /// <summary>The length of a delay, or a signal's time-out.</summary>
    public TimeSpan LengthOf(int step) => _waits[step].Length;

    private PlannedStep Waiting(PlannedStep step, int index, SeededRandom random)
    {
        var length = random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(800));
        _waits[index] = (random.Chance(0.35) ? SagaStepKind.Delay : SagaStepKind.Signal, length);
        var handlesTimeout = !step.CanCompensate || random.Chance(0.5);
        return step with { CanCompensate = false, DueAt = (_, now) => now + length, HandlesTimeout = handlesTimeout };
    }
}
