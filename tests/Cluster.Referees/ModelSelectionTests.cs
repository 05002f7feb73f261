using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Referees;

/// <summary>scikit-learn makes the same splits, baselines and components of a wide table.</summary>
public sealed class ModelSelectionTests(RefereedCluster cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public async Task SplitsByTimeAndGroup_HaveTheScoresAndBaselinesOfScikitLearn()
    {
        var (learning, file) = (cluster.Client.Learning, _folder.File("visits.csv"));
        var expected = await Python.RunAsync("""
            import json, sys, numpy, pandas
            from sklearn import dummy, linear_model, metrics, model_selection as m
            random = numpy.random.RandomState(1)
            t = pandas.DataFrame({'time': range(203), 'shop': random.randint(23, size=203), 'x': random.normal(size=203)})
            t['y'] = t.x + random.normal(size=203) > 0.5
            t.sample(frac=1, random_state=1).to_csv(sys.argv[1], index=False)
            x, scores = t[['x']].to_numpy(), []
            groups = m.GroupShuffleSplit(1, test_size=0.3, random_state=5)
            for cut in [m.TimeSeriesSplit(3), m.GroupKFold(3, shuffle=True, random_state=0), groups]:
                for a, b in cut.split(x, t.y, t.shop):
                    model, plain = linear_model.LogisticRegression(tol=1e-9).fit(x[a], t.y[a]), dummy.DummyClassifier().fit(x[b], t.y[b])
                    scores += [len(a), metrics.balanced_accuracy_score(t.y[b], model.predict(x[b])), plain.score(x[b], t.y[b])]
                    scores += [metrics.log_loss(t.y[b], one.predict_proba(x[b])) for one in [model, plain]]
            print(json.dumps(scores))
            """, file);
        var table = await learning.ReadAsync(file, null, Token);
        List<(LearningTable Train, LearningTable Test)> folds =
        [
            .. await table.FoldsByTimeAsync("time", 3, Token),
            .. await table.FoldsByGroupAsync("shop", 3, Token),
            await table.SplitByGroupAsync("shop", 0.3, 5, Token),
        ];
        folds = folds.ConvertAll(fold => (fold.Train.Drop("time", "shop"), fold.Test));

        var scores = await new LogisticRegression().ScoreFoldsAsync(folds, "y", Token);

        AssertNear(expected, 1e-6, scores.SelectMany((score, i) =>
            new[] { folds[i].Train.Rows, score.ToMetrics()["balanced-accuracy"], score.BaselineScore, score.LogLoss, score.BaselineLogLoss }
                .OfType<double>()));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task SupportVectors_HaveTheRocAucOfScikitLearnsDecisionFunction(int classes)
    {
        var (learning, file) = (cluster.Client.Learning, _folder.File("points.csv"));
        var expected = await Python.RunAsync($"""
            import json, sys, numpy, pandas
            from sklearn import metrics, svm
            random = numpy.random.RandomState(1)
            y = random.randint({classes}, size=200)
            x = random.normal(size=(200, 2)) + numpy.eye(3, 2)[y]
            pandas.DataFrame(x).add_prefix('x').assign(y=y).to_csv(sys.argv[1], index=False)
            truth = y if {classes} == 2 else numpy.eye(3)[y]
            values = [model.fit(x, y).decision_function(x) for model in [svm.SVC(tol=1e-6), svm.LinearSVC(tol=1e-9)]]
            print(json.dumps([score(truth, one) for one in values for score in [metrics.roc_auc_score, metrics.average_precision_score]]))
            """, file);
        var table = await learning.ReadAsync(file, null, Token);
        var scores = new List<double>();

        foreach (var estimator in new Estimator[] { new SVC { Tol = 1e-6 }, new LinearSVC() })
        {
            var score = await (await estimator.FitAsync(table, "y", null, Token)).ScoreAsync(table, Token);
            scores.AddRange(score.RocAuc ?? double.NaN, score.AveragePrecision ?? double.NaN);
        }

        AssertNear(expected, 1e-3, scores);
    }

    [LongestTheory]
    [InlineData(1300, 101, 101, 1)]
    [InlineData(50, 70, 20, 1)]
    [InlineData(700, 70, 5, 100_000)]
    public async Task Pca_WideTable_HasTheComponentsOfScikitLearn(int rows, int columns, int components, int scale)
    {
        var (learning, file) = (cluster.Client.Learning, _folder.File("wide.parquet"));
        var expected = await Python.RunAsync($"""
            import json, sys, numpy, pandas
            from sklearn.decomposition import PCA
            x = numpy.random.RandomState(1).normal(100, size=({rows}, {columns}))
            x[:, 7] *= {scale}
            pandas.DataFrame(x).add_prefix('x').to_parquet(sys.argv[1], row_group_size=600)
            model = PCA({components}, svd_solver='full').fit(x)
            print(json.dumps([*numpy.log(model.explained_variance_), *model.components_.ravel()]))
            """, file);
        var table = await learning.ReadAsync(file, null, Token);

        var pca = (await new PCA { NComponents = components }.FitAsync(table, null, Token)).Report.PCA!;

        AssertNear(expected, 1e-9, [.. pca.ExplainedVariance.Select(x => Math.Log(x)), .. pca.Components.SelectMany(axis => axis)]);
    }

    private static void AssertNear(JsonElement expected, double tolerance, IEnumerable<double> actual) =>
        Assert.Equal(expected.Deserialize<double[]>(), actual, (one, other) => Math.Abs(one - other) < tolerance);
}
