using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.Simulation.Engine;

/// <summary>
/// Runs a scenario over many seeds in parallel and reports the seed that failed. <c>CLUSTER_SIMULATION_SEEDS</c> overrides the test's seed
/// count. <c>CLUSTER_SIMULATION_FIRST</c> sets the first seed, so that a long run can be split. <c>CLUSTER_SIMULATION_SEED</c> runs a
/// single seed and prints every event if it fails.
/// </summary>
internal static class Seeds
{
    public const string CountVariable = "CLUSTER_SIMULATION_SEEDS";
    public const string FirstVariable = "CLUSTER_SIMULATION_FIRST";
    public const string SeedVariable = "CLUSTER_SIMULATION_SEED";
    private const int TraceLinesShown = 120;

    private static bool IsReplay => Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 };

    /// <summary>
    /// Returns the seeds to run: <paramref name="usual"/> in CI, and a tenth of that in a plain <c>dotnet test</c>. A count set in the
    /// environment is divided by <paramref name="oneIn"/>, for slow scenarios that rarely find bugs.
    /// </summary>
    public static ulong[] Chosen(int usual, int oneIn = 1)
    {
        if (Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 } one)
            return [ulong.Parse(one, CultureInfo.InvariantCulture)];
        var count = Environment.GetEnvironmentVariable(CountVariable) is { Length: > 0 } many
            ? Math.Max(1, int.Parse(many, CultureInfo.InvariantCulture) / oneIn)
            : LongFactAttribute.WhySkipped is null ? usual : Math.Max(1, usual / 10);
        var first = Environment.GetEnvironmentVariable(FirstVariable) is { Length: > 0 } number
            ? int.Parse(number, CultureInfo.InvariantCulture)
            : 1;
        return [.. Enumerable.Range(first, count).Select(seed => (ulong)seed)];
    }

    /// <summary>
    /// Runs the scenario once per seed. The first failing seed is rerun with tracing. The exception reports the seed, how to rerun it, the
    /// violation and the last events before it.
    /// </summary>
    public static SeedSummary Run(int usual, Func<World, SeedSummary> scenario, int oneIn = 1)
    {
        var seeds = Chosen(usual, oneIn);
        var total = new SeedSummary();
        var failed = new ConcurrentBag<ulong>();
        var gate = new Lock();
        Parallel.ForEach(
            Partitioner.Create(seeds, loadBalance: true),
            new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
            (seed, state) =>
            {
                try
                {
                    var summary = scenario(new World(seed));
                    lock (gate)
                        total = total.Add(summary);
                }
                catch (SimulationFailedException)
                {
                    failed.Add(seed);
                    state.Stop();
                }
            });

        if (!failed.IsEmpty)
            Explain(failed.Min(), scenario);
        return total;
    }

    /// <summary>Requires that each of the events occurred in some run. The replay of a single seed is exempt.</summary>
    public static void AssertCovered(SeedSummary summary, params IEnumerable<string> events)
    {
        string[] missing = [.. events.Where(what => summary[what] == 0)];
        Assert.True(missing is [] || IsReplay, $"No run had: {string.Join(", ", missing)}. The runs had: {summary}");
    }

    /// <summary>Requires a seed that shows the symptom with the planted fault, and that passes without it.</summary>
    /// <param name="symptom">A regular expression for the checker's message. The search skips seeds that fail in another way.</param>
    /// <param name="faulty">The scenario with the fault.</param>
    /// <param name="correct">The same scenario without the fault.</param>
    /// <param name="limit">The search covers the seeds from 1 to this one.</param>
    /// <param name="near">The seed to start at, which has shown the symptom before. The search wraps around.</param>
    public static void AssertFinds(
        string symptom, Func<World, SeedSummary> faulty, Func<World, SeedSummary> correct, int limit, int near = 1)
    {
        var last = "No seed failed.";
        for (var tried = 0; tried < limit; tried++)
        {
            var seed = (ulong)((near - 1 + tried) % limit) + 1;
            if (FailureOf(seed, faulty) is not { } failure)
                continue;
            last = $"Seed {seed}: {failure}";
            if (!Regex.IsMatch(failure, symptom))
                continue;

            TestContext.Current.TestOutputHelper?.WriteLine(last);
            if (FailureOf(seed, correct) is { } unrelated)
                throw new SimulationFailedException($"Seed {seed} also fails without the planted fault: {unrelated}");
            return;
        }

        throw new SimulationFailedException($"None of {limit} seeds showed '{symptom}'. {last}");
    }

    private static string? FailureOf(ulong seed, Func<World, SeedSummary> scenario)
    {
        try
        {
            scenario(new World(seed));
            return null;
        }
        catch (SimulationFailedException failure)
        {
            return failure.Message;
        }
    }

    private static void Explain(ulong seed, Func<World, SeedSummary> scenario)
    {
        var world = new World(seed, trace: true);
        try
        {
            scenario(world);
        }
        catch (SimulationFailedException failure)
        {
            var shown = IsReplay ? world.TraceLines : world.TraceLines.TakeLast(TraceLinesShown);
            throw new SimulationFailedException(
                $"Seed {seed}: {failure.Message}{Environment.NewLine}Run it alone with {SeedVariable}={seed}."
                + $"{Environment.NewLine}{string.Join(Environment.NewLine, shown)}",
                failure);
        }

        throw new SimulationFailedException($"Seed {seed} failed once and then passed: the scenario is not deterministic.");
    }
}
