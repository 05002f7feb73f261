using System.Globalization;
using CsCheck;

namespace Cluster.Contracts.Interleaving;

/// <summary>Runs strands one step at a time, in a random but reproducible order.</summary>
internal static class Schedule
{
    private const int StepsToTheEnd = 100_000;
    private const int SchedulesUntilFound = 20_000;

    /// <summary>Returns the number of schedules to try: the usual count, times CLUSTER_LOCK_SCHEDULES if it is set.</summary>
    public static int Times(int usual) =>
        Environment.GetEnvironmentVariable("CLUSTER_LOCK_SCHEDULES") is { Length: > 0 } times
            ? usual * int.Parse(times, CultureInfo.InvariantCulture)
            : usual;

    /// <summary>Generates schedules. Each entry chooses the strand to run, the fault to inject and the step's random number.</summary>
    public static Gen<(int Strand, int Fate, int Dice)[]> Any { get; } = Gen.Select(Gen.Int[0, 1000], Gen.Int[0, 99], Gen.Int[0, 99])
        .Array[0, 150];

    /// <summary>Requires a schedule that shows the symptom with the planted fault, and that passes without it.</summary>
    /// <param name="symptom">A part of the check's message. The search skips schedules that fail in another way.</param>
    /// <param name="faulty">Runs the model with the fault.</param>
    /// <param name="correct">Runs the model without the fault.</param>
    /// <param name="near">The schedule to try first, which found the fault before. Earlier ones are tried last.</param>
    public static void AssertFinds(
        string symptom,
        Action<(int Strand, int Fate, int Dice)[]> faulty,
        Action<(int Strand, int Fate, int Dice)[]> correct,
        int near = 0)
    {
        foreach (var (number, choices) in Numbered(SchedulesUntilFound).Skip(near).Concat(Numbered(near)))
        {
            var failure = Record.Exception(() => faulty(choices))?.GetBaseException();
            if (failure?.Message.Contains(symptom, StringComparison.Ordinal) == true)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"Schedule {number}: {failure.Message}");
                correct(choices);
                return;
            }
        }

        Assert.Fail($"None of {SchedulesUntilFound} schedules showed '{symptom}'.");
    }

    /// <summary>
    /// Runs the strands as scheduled, then round-robin until all have finished. A strand that never finishes fails the run.
    /// </summary>
    /// <param name="choices">The schedule.</param>
    /// <param name="killsPerHundred">The percentage of steps that kill their strand. One strand always survives.</param>
    /// <param name="check">Called after each step. Throws if an invariant is violated.</param>
    /// <param name="strands">The strands.</param>
    public static void Run((int Strand, int Fate, int Dice)[] choices, int killsPerHundred, Action<int> check, params Strand[] strands)
    {
        try
        {
            foreach (var (which, fate, dice) in choices)
            {
                var running = strands.Where(strand => !strand.HasEnded).ToList();
                if (running.Count == 0)
                    return;
                var strand = running[which % running.Count];
                if (fate < killsPerHundred && running.Count > 1)
                    strand.Kill();
                else
                    strand.Resume(dice);
                check(fate);
                ThrowIfFailed(strands);
            }

            for (var step = 0; strands.Any(strand => !strand.HasEnded); step++)
            {
                if (step > StepsToTheEnd)
                    throw new InvalidOperationException("The step limit was exceeded: a strand makes no progress.");
                foreach (var strand in strands.Where(strand => !strand.HasEnded))
                {
                    strand.Resume(99);
                    check(99);
                }

                ThrowIfFailed(strands);
            }
        }
        finally
        {
            foreach (var strand in strands)
                strand.Kill();
        }
    }

    private static IEnumerable<(int Number, (int Strand, int Fate, int Dice)[] Choices)> Numbered(int count)
    {
        var random = new PCG(stream: 1, seed: 2);
        for (var number = 0; number < count; number++)
            yield return (number, Any.Generate(random, null, out _));
    }

    private static void ThrowIfFailed(Strand[] strands)
    {
        if (strands.FirstOrDefault(strand => strand.Failure is not null)?.Failure is { } failure)
            throw new InvalidOperationException("A strand failed.", failure);
    }
}
