using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class WeightTests(SharedLearningCluster shared) : TuningTest(shared)
{
    private const string Script = """
        import json, sys, pandas
        from sklearn.ensemble import RandomForestClassifier, RandomForestRegressor
        from sklearn.linear_model import LinearRegression, LogisticRegression, Ridge
        from sklearn.model_selection import train_test_split
        from sklearn.svm import SVC, SVR, LinearSVC
        from sklearn.tree import DecisionTreeClassifier, DecisionTreeRegressor
        table = pandas.read_csv(sys.argv[1], float_precision='round_trip')
        train, test = train_test_split(table, test_size=0.1, random_state=3, stratify=table.y)
        models = [eval(text).fit(train[['a', 'b', 'c']], train.y, train.w) for text in sys.argv[2:]]
        print(json.dumps([getattr(model, 'predict_proba', model.predict)(test[['a', 'b', 'c']]).ravel().tolist() for model in models]))
        """;

    private static readonly (string Python, Estimator Ours)[] Cases =
    [
        ("DecisionTreeClassifier(random_state=1)", new DecisionTreeClassifier()),
        ("DecisionTreeClassifier(random_state=1, class_weight='balanced', criterion='entropy', min_samples_leaf=9)",
            new DecisionTreeClassifier { ClassWeight = ClassWeight.Balanced, Criterion = SplitCriterion.Entropy, MinSamplesLeaf = 9 }),
        ("DecisionTreeRegressor(random_state=1, max_depth=7)", new DecisionTreeRegressor { MaxDepth = 7 }),
        ("RandomForestClassifier(5, random_state=1, class_weight='balanced')",
            new RandomForestClassifier { NEstimators = 5, ClassWeight = ClassWeight.Balanced }),
        ("RandomForestRegressor(5, random_state=1)", new RandomForestRegressor { NEstimators = 5 }),
        ("SVC(tol=1e-6, class_weight={2: 7.5})", new SVC { Tol = 1e-6, ClassWeight = new ClassWeight { ["2"] = 7.5 } }),
        ("SVC(tol=1e-6, class_weight='balanced')", new SVC { Tol = 1e-6, ClassWeight = ClassWeight.Balanced }),
        ("LinearRegression()", new LinearRegression()),
        ("Ridge(30, fit_intercept=False)", new Ridge { Alpha = 30, FitIntercept = false }),
        ("LogisticRegression(solver='newton-cholesky', tol=1e-15, class_weight='balanced')",
            new LogisticRegression { ClassWeight = ClassWeight.Balanced }),
        ("LinearSVC(tol=1e-12, class_weight='balanced')", new LinearSVC { ClassWeight = ClassWeight.Balanced }),
        ("SVR(tol=1e-6)", new SVR { Tol = 1e-6 }),
    ];

    [LongestFact]
    public async Task WeightedModels_OnAStratifiedSplit_PredictAsScikitLearn_AlsoInOnnxRuntime()
    {
        var file = Sample();
        var answers = (await Python.RunAsync(Script, [file, .. Cases.Select(one => one.Python)])).Deserialize<double[][]>()!;
        var (train, test) = (await ReadAsync(file)).StratifiedSplit("y", 0.1, 3);
        var onnx = new OnnxCheck(Client, Folder);

        foreach (var ((name, estimator), expected) in Cases.Zip(answers))
        {
            var model = await FitAsync(Weighted(estimator), train);
            var got = estimator is TreeEstimator { IsClassifier: true } or LogisticRegression
                ? [.. (await model.PredictProbabilitiesAsync(test, Token)).SelectMany(row => row)]
                : await model.PredictValuesAsync(test, Token);

            var worst = expected.Zip(got).Max(pair => Math.Abs(pair.First - pair.Second));
            Assert.True(got.Count == expected.Length && worst < (estimator is SVR ? 1e-4 : 1e-12), $"{name} is off by {worst}.");
            await onnx.AddAsync(name, model, OnnxCheck.Rows(file)[..50]);
        }

        await onnx.AssertSameAnswersAsync();
    }

    [LongestFact]
    public async Task WeightedModels_OnOneToThreeSilos_AndWithADeadDriver_HaveTheSameBits()
    {
        var file = Sample();
        await using var one = await LearningCluster.StartAsync(1);
        await using var three = await LearningCluster.StartAsync(3, losesASilo: true);
        foreach (var (_, estimator) in Cases)
        {
            var bits = await BitsAsync(one.Client, estimator);
            Assert.Equal(bits, await BitsAsync(Client, estimator));
            Assert.Equal(bits, await BitsAsync(three.Client, estimator));
        }

        Task? killing = null;
        var kill = new SynchronousProgress(now =>
            killing ??= now.Round > 3 && three.Driver is { } silo ? three.Silos.KillSiloAsync(silo, Token) : null);
        var slow = new RandomForestClassifier { NEstimators = 300, ClassWeight = ClassWeight.Balanced };
        Assert.Equal(await BitsAsync(one.Client, slow), await BitsAsync(three.Client, slow, kill));
        Assert.NotNull(killing);

        async Task<byte[]> BitsAsync(ClusterClient client, Estimator estimator, SynchronousProgress? progress = null)
        {
            var table = await client.Learning.ReadAsync(file, cancellationToken: Token);
            return (await Weighted(estimator).FitAsync(table.StratifiedSplit("y", 0.1, 3).Train, "y", progress, Token)).Bytes;
        }
    }

    [Fact]
    public async Task Leaf_HasTheSharesOfTheWeights_AndLoadsBitForBit()
    {
        var table = await ReadAsync(Write("x,w,y", "1,0.1,no", "1,0.2,no", "1,0.05,yes", "2,0.3,yes"));

        var model = await FitAsync(new DecisionTreeClassifier { SampleWeight = "W", ClassWeight = new() { ["yes"] = 3 } }, table);

        Assert.Equal(["x"], model.Report.Features);
        Assert.Equal(1.0 / 3, (await model.PredictProbabilitiesAsync(table, Token))[0][1], 1e-14);
        Assert.Equal(model.Bytes, (await ReloadAsync(model)).Bytes);
    }

    [Fact]
    public async Task Tree_WithWeightsThatAreLostInRounding_FitsTheHeavyRows()
    {
        var table = await ReadAsync(Write("x,w,y", "1,1,0", "2,1,10", "3,1e-17,1000"));

        var model = await FitAsync(new DecisionTreeRegressor { SampleWeight = "w", MaxDepth = 1 }, table);

        Assert.Equal([0, 10, 10], (await model.PredictValuesAsync(table, Token)).Select(value => Math.Round(value, 9)));
    }

    [Theory]
    [InlineData("1", "-1", "w", null, "'w' has no valid weight in line 3")]
    [InlineData("1", "", "w", null, "'w' has no valid weight in line 3")]
    [InlineData("0", "0", "w", "balanced", "All training rows have the weight 0")]
    [InlineData("1", "1", null, "no:0", "Only rows of class 'yes'")]
    [InlineData("1", "1", null, "maybe:2", "They are no, yes")]
    [InlineData("1", "1", null, "no:-2", "gives 'no' the weight -2")]
    [InlineData("1", "1", "y", null, "The table has x, w.")]
    public async Task InvalidWeights_AreRefused(string first, string second, string? column, string? classes, string words) =>
        await AssertRefusedAsync(
            words,
            new SVC { SampleWeight = column }.WithSetting("ClassWeight", classes),
            await ReadAsync(Write("x,w,y", $"1,{first},no", $"2,{second},yes")));

    [Theory]
    [InlineData("", "no value in line 6")]
    [InlineData("c", "a value that no other row has in line 6")]
    public async Task StratifiedSplit_RowWithoutPeers_IsNamed(string last, string words) => await AssertRefusedAsync(
        words, new SVC(), (await ReadAsync(Write("x,y", "1,a", "2,a", "3,b", "4,b", $"5,{last}"))).StratifiedSplit("y", 2).Train);

    private static Estimator Weighted(Estimator estimator) => estimator.WithRandomState(1).WithSetting("SampleWeight", "w");

    // Several blocks, three classes of different sizes, and some rows without weight.
    private string Sample()
    {
        var random = new Random(5);
        return Write(Enumerable.Range(0, 2000).Select(row =>
        {
            var (a, b, w) = (random.NextDouble(), random.NextDouble(), row % 17 == 0 ? 0 : random.NextDouble());
            return FormattableString.Invariant($"{a},{w * (1 + 3 * b)},{b:0.00},{row % 3},{2 - (int)(a + b * b + random.NextDouble())}");
        }).Prepend("a,w,b,c,y"));
    }
}
