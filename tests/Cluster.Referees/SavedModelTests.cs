using Cluster.Learning;

namespace Cluster.Referees;

/// <summary>Python's ONNX Runtime runs the models that the cluster saves. Cluster.Torch does the same for networks.</summary>
public sealed class SavedModelTests(RefereedCluster cluster) : IDisposable
{
    private static readonly string Data = Path.Combine(Repository.Root, "tests", "data", "learning");

    private static readonly Estimator[] Classifiers =
    [
        new LogisticRegression(),
        new LinearSVC(),
        new SVC(),
        new SVC { Kernel = SupportVectorKernel.Linear },
        new SVC { Kernel = SupportVectorKernel.Poly, Coef0 = 1 },
        new DecisionTreeClassifier { RandomState = 1 },
        new DecisionTreeClassifier { RandomState = 1, MaxDepth = 2 },
        new DecisionTreeClassifier { MinSamplesSplit = 1000 },
        new RandomForestClassifier { RandomState = 1, NEstimators = 20 },
        new RandomForestClassifier { RandomState = 1, NEstimators = 20, MaxDepth = 3, MaxBins = 16 },
    ];

    private static readonly Estimator[] Regressors =
    [
        new LinearRegression(),
        new Ridge(),
        new SVR { C = 100 },
        new SVR { Kernel = SupportVectorKernel.Linear },
        new SVR { Kernel = SupportVectorKernel.Poly },
        new DecisionTreeRegressor { RandomState = 1 },
        new RandomForestRegressor { RandomState = 1, NEstimators = 20 },
    ];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task EveryEstimator_TwoClassesManyClassesAndNumbers_AnswersTheSameInOnnxRuntime()
    {
        var (check, penguins) = (new OnnxCheck(cluster.Client, _folder.Path), Path.Combine(Data, "penguins.csv"));
        var table = await cluster.Client.Learning.ReadAsync(penguins, null, Token);
        List<Dictionary<string, string>> rows = [.. OnnxCheck.Rows(penguins), new() { ["island"] = "Texel" }];
        PipelineStep[] preparation = [new SimpleImputer(), new StandardScaler(), new OneHotEncoder { IgnoreUnknown = true }];

        foreach (var (target, estimators) in new[] { ("sex", Classifiers), ("species", Classifiers), ("body_mass_g", Regressors) })
        {
            var (train, _) = table.DropMissing(target).TrainTestSplit(0.3, 1);
            foreach (var estimator in estimators)
            {
                var model = await new Pipeline([.. preparation, estimator]).FitAsync(train, target, null, Token);
                await check.AddAsync($"{target}: {estimator}", model, rows);
            }
        }

        await check.AssertSameAnswersAsync();
    }

    [Fact]
    public async Task KMeansAndPca_AloneAndAsSteps_AnswerTheSameInOnnxRuntime()
    {
        var (check, penguins) = (new OnnxCheck(cluster.Client, _folder.Path), Path.Combine(Data, "penguins.csv"));
        var table = await cluster.Client.Learning.ReadAsync(penguins, null, Token);
        var (pca, clusters) = (new PCA { NComponents = 3 }, new KMeans { NClusters = 12, RandomState = 1 });
        Estimator[][] ends =
        [
            [clusters], [new KMeans { NClusters = 1 }], [new PCA { Whiten = true }], [pca, clusters], [clusters, pca],
            [pca, new SVC()], [pca, clusters, new LogisticRegression()], [pca, new HistGradientBoostingClassifier { MaxIter = 3 }],
            [clusters, new HistGradientBoostingClassifier { MaxIter = 3 }],
        ];

        foreach (var (number, end) in ends.Index())
        {
            var pipeline = new Pipeline([new SimpleImputer(), new StandardScaler(), new OneHotEncoder(), .. end]);
            var model = end[^1] is UnsupervisedEstimator
                ? await pipeline.FitAsync(table, null, Token)
                : await pipeline.FitAsync(table, "species", null, Token);
            await check.AddAsync($"pipeline {number}", model, OnnxCheck.Rows(penguins));
        }

        await check.AssertSameAnswersAsync();
    }

    [Fact]
    public async Task MissingCategories_HaveThePredictionsOfScikitLearn_AlsoInOnnxRuntime()
    {
        var (check, file) = (new OnnxCheck(cluster.Client, _folder.Path), _folder.File("houses.csv"));
        var expected = await Python.RunAsync("""
            import json, sys, numpy, pandas
            from sklearn import linear_model, pipeline, preprocessing
            random = numpy.random.RandomState(1)
            t = pandas.DataFrame({'extra': random.choice(['Pool', 'None', '?', ''], 90), 'tick': random.choice(['x', ''], 90)})
            t['y'] = 100 * (t.extra == 'Pool') + 30 * (t.extra == 'None') + 7 * (t.tick == 'x') + random.normal(size=90)
            t.to_csv(sys.argv[1], index=False)
            x = pandas.read_csv(sys.argv[1], keep_default_na=False, na_values=['', '?'])[['extra', 'tick']]
            model = pipeline.make_pipeline(preprocessing.OneHotEncoder(sparse_output=False), linear_model.Ridge()).fit(x, t.y)
            print(json.dumps(model.predict(x).tolist()))
            """, file);
        var table = await cluster.Client.Learning.ReadAsync(file, null, Token);
        var boosting = new HistGradientBoostingRegressor { MinSamplesLeaf = 2, MaxIter = 5 };
        Pipeline[] pipelines = [new(new OneHotEncoder(), new Ridge()), new(new SimpleImputer(), new OneHotEncoder(), new Ridge())];

        foreach (var pipeline in pipelines)
        {
            var answers = await check.AddAsync("ridge", await pipeline.FitAsync(table, "y", null, Token), OnnxCheck.Rows(file));
            Assert.All(expected.EnumerateArray().Zip(answers), two => Assert.Equal(two.First.GetDouble(), two.Second.Number!.Value, 1e-9));
        }

        var boosted = await new Pipeline(new SimpleImputer(), boosting).FitAsync(table, "y", null, Token);
        await check.AddAsync("boosting", boosted, OnnxCheck.Rows(file));
        await check.AssertSameAnswersAsync();
    }

    [Fact]
    public async Task TwoClassForest_SavedByAnEarlierVersion_AnswersRightly_AndIsRepairedBySavingIt()
    {
        var (check, file) = (new OnnxCheck(cluster.Client, _folder.Path), Path.Combine(Data, "onnx", "forest_3ca0306.onnx"));
        List<Dictionary<string, string>> rows = [new() { ["x"] = "1" }, new() { ["x"] = "20" }];

        await cluster.Client.Models.PublishAsync("earlier", file, null, Token);
        var served = await cluster.Client.Models.PredictManyAsync("earlier", rows, Token);
        var loaded = await check.AddAsync("earlier", await cluster.Client.Learning.LoadOnnxAsync(file, Token), rows);

        Assert.Equal(["no", "yes", "no", "yes"], served.Concat(loaded).Select(answer => answer.Label));
        Assert.Equal([1, 0, 0, 1], served.SelectMany(answer => answer.Scores));
        await check.AssertSameAnswersAsync();
    }
}
