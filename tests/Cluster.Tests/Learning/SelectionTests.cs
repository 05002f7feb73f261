using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Tests.Learning;

/// <summary>Cross-validation and grid search match scikit-learn's results.</summary>
[Collection(nameof(SharedLearningCluster))]
public sealed class SelectionTests(SharedLearningCluster shared)
{
    private static readonly JsonElement Golden = JsonElement.Parse(File.ReadAllText(LearningCluster.File("selection.json")));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task CrossValidate_HasScikitLearnsScores()
    {
        await AssertAsync("wine", new DecisionTreeClassifier { RandomState = 42 }, 5, "wine_tree_5");
        await AssertAsync("iris", new RandomForestClassifier { NEstimators = 10, RandomState = 42 }, 4, "iris_forest_4");
        await AssertAsync("diabetes", new Ridge(), 7, "diabetes_ridge_7");

        async Task AssertAsync(string table, Estimator estimator, int folds, string golden)
        {
            var scores = await estimator.CrossValidateAsync(await ReadAsync(table), "target", folds, Token);
            Assert.Equal(Numbers(golden).Length, scores.Count);
            Assert.All(Numbers(golden).Zip(scores), pair => Assert.Equal(pair.First, pair.Second, 1e-9));
        }
    }

    [LongFact]
    public async Task GridSearch_FindsScikitLearnsBest_AndTrainsItOnAllRows()
    {
        var table = await ReadAsync("breast_cancer");
        var search =
            new GridSearch(new Pipeline(new StandardScaler(), new SVC()), folds: 3) { ["Gamma"] = ["scale", 0.01], ["C"] = [0.1, 1, 10] };
        var found = await search.FitAsync(table.TrainTestSplit(0.2, 42).Train, "target", cancellationToken: Token);

        var golden = Golden.GetProperty("grid");
        Assert.Equal("C = 1, Gamma = scale: 0.9692", found.Best.ToString());
        Assert.All(
            golden.GetProperty("scores").EnumerateArray().Zip(found.Trials),
            pair => Assert.Equal(pair.First.GetDouble(), pair.Second.Score, 1e-12));
        Assert.Equal(golden.GetProperty("test").GetDouble(), (await found.Model.ScoreAsync(table, Token)).Score, 1e-12);
    }

    [LongFact]
    public async Task Settings_ThatDoNotExist_AreRefusedAtOnce()
    {
        var search = new GridSearch(new Pipeline(new SimpleImputer(), new SVC()));
        Assert.Contains("no setting 'Sea'. The settings are ", Assert.Throws<ArgumentException>(() => search["Sea"] = [1]).Message);
        Assert.Contains("Rbf, Linear, Poly", Assert.Throws<ArgumentException>(() => search["Kernel"] = ["round"]).Message);
        search["SimpleImputer.Strategy"] = ["median"];

        var table = await ReadAsync("iris");
        Assert.Throws<ArgumentOutOfRangeException>(() => table.Folds(151));
    }

    private static double[] Numbers(string name) => [.. Golden.GetProperty(name).EnumerateArray().Select(number => number.GetDouble())];

    private Task<LearningTable> ReadAsync(string name) =>
        shared.Cluster.Client.Learning.ReadAsync(LearningCluster.File($"{name}.csv"), cancellationToken: Token);
}
