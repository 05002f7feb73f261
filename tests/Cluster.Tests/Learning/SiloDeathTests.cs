using System.Security.Cryptography;
using Cluster.Learning;

namespace Cluster.Tests.Learning;

/// <summary>A model is bit-identical for any number of silos, even if one crashes.</summary>
public sealed class SiloDeathTests
{
    private static readonly Estimator[] Estimators =
    [
        new Ridge(), new LogisticRegression(), new SVC(), new RandomForestClassifier { NEstimators = 10, RandomState = 1 },
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Models_OfSeveralSilos_HaveTheBitsOfOne()
    {
        await using var one = await LearningCluster.StartAsync(1);
        await using var two = await LearningCluster.StartAsync(2);
        await using var three = await LearningCluster.StartAsync(3);

        foreach (var estimator in Estimators)
        {
            var hash = await HashAsync(one, "breast_cancer", estimator);
            Assert.Equal(
                (hash, hash), (await HashAsync(two, "breast_cancer", estimator), await HashAsync(three, "breast_cancer", estimator)));
        }
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Model_WhenASiloDiesDuringTheTraining_HasTheSameBits_AndDoesNotRestart(bool isDriver)
    {
        await using var cluster = await LearningCluster.StartAsync(3, losesASilo: true);
        var killed = false;
        var rounds = new List<int>();
        var progress = new SynchronousProgress(now =>
        {
            if (killed)
                rounds.Add(now.Round);

            // Kill a silo midway: preparation takes five rounds, and training about ten.
            if (now.Round < 8 || killed)
                return;

            killed = true;
            var driver = cluster.Driver;
            var victim = isDriver ? driver! : cluster.Silos.Silos.First(silo => silo != driver);
            _ = cluster.Silos.KillSiloAsync(victim, Token);
        });

        var hash = await HashAsync(cluster, "digits", new LogisticRegression(), progress);

        Assert.True(killed);
        // The driver's last journal entry may not have arrived.
        Assert.NotEmpty(rounds);
        Assert.All(rounds, round => Assert.InRange(round, 6, int.MaxValue));
        Assert.Equal(await OfOneSilo("digits", new LogisticRegression()), hash);
    }

    private static async Task<string> OfOneSilo(string file, Estimator estimator)
    {
        await using var cluster = await LearningCluster.StartAsync(1);
        return await HashAsync(cluster, file, estimator);
    }

    private static async Task<string> HashAsync(
        LearningCluster cluster, string file, Estimator estimator, IProgress<TrainingProgress>? progress = null)
    {
        var table = await cluster.Client.Learning.ReadAsync(LearningCluster.File(file + ".csv"), cancellationToken: Token);
        var (train, _) = table.TrainTestSplit(0.2, 42);
        var model = await new Pipeline(new StandardScaler(), estimator).FitAsync(train, "target", progress, Token);
        return Convert.ToHexString(SHA256.HashData(model.Bytes));
    }
}
