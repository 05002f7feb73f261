using Cluster.Learning;
using Cluster.Programs.Cli;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Learning;

/// <summary>Trains models on silo processes, and kills a silo in each phase.</summary>
public sealed class TrainingFaultTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact(Timeout = 600_000)]
    public async Task Model_WithASiloKilledInEachPhase_HasTheSameBits()
    {
        await using var silos = await SiloProcesses.StartShippedAsync(
            Token, new Dictionary<string, string> { ["Cluster__Learning__BlockBytes"] = "32768", ["Cluster__Learning__SplitBytes"] = "0" });
        var cluster = await silos.ConnectAsync(Token);
        var table = await cluster.Learning.ReadAsync(
            Path.Combine(ClusterCommand.Repository, "tests", "data", "learning", "digits.csv"), null, Token);
        (string Phase, Estimator Estimator)[] strikes =
        [
            ("missing values", new Ridge()),
            ("scaling", new DecisionTreeClassifier { RandomState = 1 }),
            ("least squares", new LinearRegression()),
            ("logistic", new LogisticRegression()),
            ("support vectors", new SVC()),
            ("trees", new RandomForestClassifier { RandomState = 1 }),
        ];

        foreach (var (phase, estimator) in strikes)
        {
            await silos.ReplaceDeadAsync(Token);
            var pipeline = new Pipeline(new SimpleImputer { Strategy = ImputerStrategy.Median }, new StandardScaler(), estimator);
            var expected = (await pipeline.FitAsync(table, "target", null, Token)).Bytes;

            // Retry, because a short phase can fall between two progress reports.
            for (var victim = silos.Silos[0]; !victim.HasExited;)
                Assert.Equal(expected, (await pipeline.FitAsync(table, "target", new Killer(phase, victim), Token)).Bytes);
        }
    }

    private sealed class Killer(string phase, SiloProcess victim) : IProgress<TrainingProgress>
    {
        public void Report(TrainingProgress value)
        {
            if (value.Step.StartsWith(phase, StringComparison.Ordinal) && !victim.HasExited)
                victim.Kill();
        }
    }
}
