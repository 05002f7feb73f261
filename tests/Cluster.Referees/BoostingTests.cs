using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Referees;

/// <summary>scikit-learn trains on the same files, with missing values, categories, weights and early stopping.</summary>
public sealed class BoostingTests(RefereedCluster cluster) : IDisposable
{
    private const string Script = """
        import json, os, sys
        os.environ['OMP_NUM_THREADS'] = '1'
        import numpy, pandas
        from sklearn.ensemble import HistGradientBoostingClassifier, HistGradientBoostingRegressor
        from sklearn.model_selection import train_test_split
        n, random = int(sys.argv[2]), numpy.random.RandomState(1)
        x, rooms, town, roof = random.normal(size=n), random.randint(9, size=n), random.randint(140, size=n), random.randint(4, size=n)
        gaps = random.rand(3, n) < 0.1
        price = numpy.sin(2 * x) + rooms * roof / 9 + random.normal(size=140)[town] + [1, -2, 3] @ gaps + random.normal(size=n)
        table = pandas.DataFrame({
            'roof': numpy.where(gaps[2], None, [f'r{i}' for i in roof]), 'town': [f't{i:03}' for i in town],
            'x': numpy.where(gaps[0], numpy.nan, x), 'rooms': numpy.where(gaps[1], numpy.nan, rooms), 'w': random.randint(9, size=n) / 4,
            'price': price, 'sold': numpy.where(price > 2, 'yes', 'no'), 'band': numpy.digitize(price, [0, 2])})
        train, test = train_test_split(range(n), test_size=300, random_state=3)
        table.loc[test[:5], 'town'], table.loc[test[5:9], 'town'], table.loc[test[9], 'roof'] = 'new', None, 'new'
        table.to_csv(sys.argv[1], index=False, na_rep='NA')
        answers = []
        for target, *pairs in map(str.split, sys.argv[3:]):
            settings = {name: value if value in ['w', 'balanced'] else eval(value) for name, value in (pair.split('=') for pair in pairs)}
            weights = table.w[train] if settings.pop('sample_weight', None) else None
            features = table.iloc[:, :5 if weights is None else 4].astype({'roof': 'category', 'town': 'category'})
            model = (HistGradientBoostingRegressor if target == 'price' else HistGradientBoostingClassifier)(random_state=7, **settings)
            model.fit(features.loc[train], table[target][train], sample_weight=weights)
            nodes = numpy.concatenate([tree.nodes for trees in model._predictors for tree in trees])
            gains = numpy.bincount(nodes['feature_idx'], nodes['gain'] * (1 - nodes['is_leaf']), features.shape[1])
            answers.append({
                'values': getattr(model, 'predict_proba', model.predict)(features.loc[test]).ravel().tolist(), 'iterations': model.n_iter_,
                'validation': model.validation_score_.tolist(), 'importances': numpy.roll(gains / gains.sum(), -2).tolist()})
        print(json.dumps(answers))
        """;

    private static readonly string[] Targets = ["price", "sold", "band"];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public Task SmallTable_GivesTheModelsOfScikitLearn_AlsoInOnnxRuntime() => CompareAsync(
        4000,
        "price max_iter=30",
        "price max_iter=10 sample_weight=w max_depth=4 max_bins=150 l2_regularization=2",
        "price max_iter=3 max_leaf_nodes=None",
        "price early_stopping=True learning_rate=0.5 n_iter_no_change=3 tol=0.001 sample_weight=w",
        "sold max_iter=30",
        "sold early_stopping=True learning_rate=0.3 validation_fraction=0.2 class_weight=balanced",
        "band max_iter=10 class_weight=balanced sample_weight=w",
        "band early_stopping=True learning_rate=0.4 n_iter_no_change=2");

    [LongestFact]
    public Task TableAboveTheSampleForBins_GivesTheModelsOfScikitLearn() =>
        CompareAsync(230_000, "sold max_iter=4", "price max_iter=4 sample_weight=w");

    private async Task CompareAsync(int rows, params string[] cases)
    {
        var (check, file) = (new OnnxCheck(cluster.Client, _folder.Path), Path.Combine(_folder.Path, "houses.csv"));
        var answers = await Python.RunAsync(Script, [file, $"{rows}", .. cases]);
        var table = await cluster.Client.Learning.ReadAsync(file, null, Token);
        var (samples, wrong) = (OnnxCheck.Rows(file)[..500], new List<string>());
        foreach (var (text, expected) in cases.Zip(answers.EnumerateArray()))
        {
            var (target, settings) = (text.Split(' ')[0], $"{text} random_state=7".Split(' ')[1..].Select(pair => pair.Split('=')));
            Estimator estimator = target == "price" ? new HistGradientBoostingRegressor() : new HistGradientBoostingClassifier();
            estimator = settings.Aggregate(estimator, (changed, pair) => changed.WithSetting(pair[0], pair[1]));
            var (train, test) = table.Drop([.. Targets.Except([target])]).TrainTestSplit(300, 3);

            var model = await estimator.FitAsync(train, target, null, Token);

            var values = target == "price"
                ? await model.PredictValuesAsync(test, Token)
                : [.. (await model.PredictProbabilitiesAsync(test, Token)).SelectMany(row => row)];
            Assert.Equal((text, expected.GetProperty("iterations").GetInt32()), (text, model.Report.Iterations));
            Compare(expected, "values", values, 1e-7);
            Compare(expected, "validation", model.Report.ValidationScores, 1e-7);

            // scikit-learn's gain at the root includes the improvement that needs no split.
            Compare(expected, "importances", model.Report.FeatureImportances, 0.01);
            var features = samples.Select(row => row.ExceptBy(Targets, field => field.Key).ToDictionary());
            await check.AddAsync(text, model, [.. features, [], new() { ["town"] = "nowhere", ["roof"] = "none" }]);

            void Compare(JsonElement answer, string name, IReadOnlyList<double> ours, double tolerance)
            {
                var theirs = answer.GetProperty(name).Deserialize<double[]>()!;
                var distance = theirs.Zip(ours, (one, other) => Math.Abs(one - other)).Append(0).Aggregate(Math.Max);
                if (theirs.Length != ours.Count || !(distance < tolerance))
                    wrong.Add($"{text}: {ours.Count} {name} differ by {distance}");
            }
        }

        await check.AssertSameAnswersAsync();
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }
}
