using System.Collections.Concurrent;
using System.Globalization;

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

    /// <summary>
    /// Finds a seed from 1 to <paramref name="limit"/> that produces the wanted failure, or returns null. The search starts at
    /// <paramref name="near"/>, a seed known to have failed, and wraps around. While the protocol is unchanged, the first seed tried fails.
    /// </summary>
    public static (ulong Seed, SimulationFailedException Failure)? FindFailure(
        int limit, Func<World, SeedSummary> scenario, Func<SimulationFailedException, bool> wanted, int near = 1)
    {
        for (var tried = 0; tried < limit; tried++)
        {
            var seed = (ulong)((near - 1 + tried) % limit) + 1;
            try
            {
                scenario(new World(seed));
            }
            catch (SimulationFailedException failure) when (wanted(failure))
            {
                return (seed, failure);
            }
            catch (SimulationFailedException)
            {
                // The run failed with a different symptom. Keep searching.
            }
        }

        return null;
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
            var shown = Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 }
                ? world.TraceLines
                : world.TraceLines.TakeLast(TraceLinesShown);
            throw new SimulationFailedException(
                $"Seed {seed}: {failure.Message}{Environment.NewLine}Run it alone with {SeedVariable}={seed}."
                + $"{Environment.NewLine}{string.Join(Environment.NewLine, shown)}",
                failure);
        }

        throw new SimulationFailedException($"Seed {seed} failed once and then passed: the scenario is not deterministic.");
    }
}
