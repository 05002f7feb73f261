using System.Text.Json;

namespace Cluster.Learning.Training;

public sealed class TreesTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static TheoryData<string> ClassTables => ["iris", "wine", "breast_cancer", "digits"];

    public static TheoryData<int> References => [.. Enumerable.Range(0, Reference.All.Length)];

    [Theory]
    [MemberData(nameof(ClassTables))]
    public void DecisionTreeClassifier_WithRandomState_IsScikitLearnsTree(string name)
    {
        var (train, test) = Tables.ReadSplit(name);
        foreach (var (model, depth) in new[] { ("DecisionTreeClassifier", (int?)null), ("DecisionTreeClassifier_d3", 3) })
        {
            var golden = Tables.Golden(name, model);
            var trained = Tables.Train(new TreeClassifierTrainer { MaxDepth = depth, RandomState = 42 }.Start(), train);
            Assert.Equal(golden.GetProperty("nodes").GetInt32(), trained.Trees[0].Nodes);
            Assert.Equal(golden.GetProperty("depth").GetInt32(), trained.Trees[0].Depth);
            AssertAnswers(golden, trained, test);
        }
    }

    [Theory]
    [MemberData(nameof(ClassTables))]
    public void RandomForestClassifier_WithRandomState_IsScikitLearnsForest(string name)
    {
        var (train, test) = Tables.ReadSplit(name);
        AssertAnswers(
            Tables.Golden(name, "RandomForestClassifier"),
            Tables.Train(new ForestClassifierTrainer { RandomState = 42 }.Start(), train),
            test);
    }

    [Fact]
    public void Regressors_WithRandomState_PredictWhatScikitLearnPredicts()
    {
        var (train, test) = Tables.ReadSplit("diabetes");
        var table = Tables.Train(RankedTable.Start(), train);
        var tree = new TreeRegressorTrainer { MaxDepth = 4, RandomState = 42 }.Fit(table, Cancellation);
        Assert.Equal(31, tree.Trees[0].Nodes);
        foreach (var (model, trained) in new[]
        {
            ("DecisionTreeRegressor_d4", tree),
            ("RandomForestRegressor", new ForestRegressorTrainer { RandomState = 42 }.Fit(table, Cancellation)),
        })
        {
            var golden = Tables.Golden("diabetes", model);
            AssertNear(golden.GetProperty("first5").Numbers(), trained.Predict(test)[..5]);
            AssertNear(golden.GetProperty("feature_importances").Numbers(), trained.FeatureImportances());
        }
    }

    [Theory]
    [MemberData(nameof(References))]
    public void Fit_OtherSettings_IsWhatScikitLearnGrows(int number)
    {
        var reference = Reference.All[number];
        var (train, test) = Tables.ReadSplit(reference.Name.Split(' ')[0]);
        if (reference.Name.EndsWith("root", StringComparison.Ordinal))
            train = train with { Target = [.. train.Target.Select(target => Math.Sqrt(target + 0.1))] };
        var trained = reference.Train(train);
        Assert.Equal(reference.Nodes, trained.Trees.Select(tree => tree.Nodes));
        AssertNear(reference.Importances, trained.FeatureImportances());
        if (trained is TreeClassifier classifier)
        {
            Assert.Equal(reference.Predicted, classifier.Predict(test).Select(label => (double)label));
            AssertNear(
                [.. reference.FirstProbabilities!.SelectMany(row => row)],
                [.. Enumerable.Range(0, 5).SelectMany(row => classifier.PredictProbabilities(test).Select(values => values[row]))]);
        }
        else
        {
            AssertNear(reference.Predicted, ((TreeRegressor)trained).Predict(test));
        }
    }

    [Fact]
    public void RandomForest_AnyPartitioning_GivesTheSameBits()
    {
        // The hashes must be the same on every processor and operating system.
        Assert.Equal("1DA354D9B19900D0", Bits.HashOfAll(
            Tables.Read("digits"),
            new ForestClassifierTrainer { NEstimators = 3, RandomState = 1, Criterion = ClassCriterion.Entropy }.Start,
            Hash)[..16]);
        Assert.Equal(
            "ABEE58F85297A9D7",
            Bits.HashOfAll(Tables.Read("diabetes"), new ForestRegressorTrainer { NEstimators = 3, RandomState = 1 }.Start, Hash)[..16]);
    }

    [Fact]
    public void DecisionTree_WithMaxBins_SplitsBetweenGroupsOfAboutAsManyRows()
    {
        double[] values = [.. Enumerable.Range(0, 100)];
        var model = Tables.Train(
            new TreeRegressorTrainer { MaxBins = 4, RandomState = 0 }.Start(),
            new FeatureBlock(0, [values], [.. values.Select(value => value * value)]));

        Assert.Equal([24.5, 49.5, 74.5], model.Trees[0].Thresholds.Where((_, node) => model.Trees[0].Features[node] >= 0).Order());
    }

    [Fact]
    public void GrowTree_OnAnotherSilo_IsTheForestsTree()
    {
        var forest = new ForestClassifierTrainer { NEstimators = 6, RandomState = 5 };
        var whole = Tables.Train(forest.Start(), Tables.Read("wine"));
        var table = Tables.Train(RankedTable.Start(), Tables.Cut(Tables.Read("wine"), 3));
        Assert.Equal(whole.Trees.Select(Hash), forest.TreeStates().Select(state => Hash(forest.GrowTree(table, state, Cancellation))));
        Assert.Equal(6, whole.Trees.Select(Hash).Distinct().Count());
    }

    [Fact]
    public void DecisionTreeRegressor_DistinctRows_RepeatsTheirTargets()
    {
        // The targets differ widely in magnitude, and none has a short binary representation.
        double[] target = [0.1, -1e10 / 3, 1 / 3.0, 7e-3, 1e6 / 7, -0.1];
        var rows = new FeatureBlock(0, [[1, 2, 3, 4, 5, 6]], target);
        Assert.Equal(target, Tables.Train(new TreeRegressorTrainer { RandomState = 0 }.Start(), rows).Predict(rows));
    }

    [Fact]
    public void DecisionTreeRegressor_EqualTargets_HasOneNode()
    {
        var rows = new FeatureBlock(0, [[1, 2, 3, 4, 5, 6, 7]], [123.456, 123.456, 123.456, 123.456, 123.456, 123.456, 123.456]);
        var model = Tables.Train(new TreeRegressorTrainer { RandomState = 0 }.Start(), rows);
        Assert.Equal(1, model.Trees[0].Nodes);
        Assert.Equal(rows.Target, model.Predict(rows));
        Assert.Equal([0], model.FeatureImportances());
    }

    [Fact]
    public void Train_BadInput_SaysWhatIsWrong()
    {
        static string Failure(FeatureBlock block, TreeClassifierTrainer? tree = null) =>
            Assert.ThrowsAny<Exception>(() => Tables.Train((tree ?? new TreeClassifierTrainer()).Start(), block)).Message;

        Assert.Contains("Column 1 has no value in row 12", Failure(new FeatureBlock(10, [[1, 2, 3], [1, 2, double.NaN]], [0, 1, 1])));
        Assert.Contains("Column 0 has numbers beyond", Failure(new FeatureBlock(0, [[1, 1e39]], [0, 1])));
        Assert.Contains("class numbers", Failure(new FeatureBlock(0, [[1, 2]], [0, 1.5])));
        Assert.Contains("no rows", Failure(new FeatureBlock(0, [[]], [])));
        Assert.Contains(
            "MinSamplesSplit is 1", Failure(new FeatureBlock(0, [[1, 2]], [0, 1]), new TreeClassifierTrainer { MinSamplesSplit = 1 }));
        Assert.Contains(
            "has 1 columns",
            Failure(new FeatureBlock(0, [[1, 2]], [0, 1]), new TreeClassifierTrainer { MaxFeatures = MaxFeatures.Exactly(2) }));
        Assert.Contains(
            "at least one tree", Assert.Throws<InvalidOperationException>(new ForestClassifierTrainer { NEstimators = 0 }.Start).Message);

        var model = Tables.Train(new TreeClassifierTrainer().Start(), new FeatureBlock(0, [[1, 2]], [0, 1]));
        Assert.Contains(
            "trained on 1 columns", Assert.Throws<ArgumentException>(() => model.Predict(new FeatureBlock(0, [[1], [2]], [0]))).Message);
        Assert.Throws<InvalidCellException>(() => model.Predict(new FeatureBlock(0, [[double.NaN]], [0])));
    }

    [Fact]
    public void Natural_AnyShare_IsTheLogarithm()
    {
        for (var all = 1; all < 200; all++)
        {
            for (var part = 1; part <= all; part++)
            {
                var share = part / (double)all;
                Assert.InRange(Logarithm.Natural(share), Math.BitDecrement(Math.Log(share)), Math.BitIncrement(Math.Log(share)));
            }
        }
    }

    private static void AssertAnswers(JsonElement golden, TreeClassifier trained, FeatureBlock test)
    {
        Assert.Equal(golden.GetProperty("test_pred").Numbers(), trained.Predict(test).Select(label => (double)label));
        AssertNear(
            [.. golden.GetProperty("first3_proba").EnumerateArray().SelectMany(row => row.Numbers())],
            [.. Enumerable.Range(0, 3).SelectMany(row => trained.PredictProbabilities(test).Select(values => values[row]))]);
        AssertNear(golden.GetProperty("feature_importances").Numbers(), trained.FeatureImportances());
    }

    private static void AssertNear(double[] expected, double[] actual)
    {
        Assert.Equal(expected.Length, actual.Length);
        Assert.All(expected.Zip(actual), pair => Assert.Equal(pair.First, pair.Second, 1e-12 * Math.Max(1, Math.Abs(pair.First))));
    }

    private static string Hash(TreeModel model) => Bits.Hash([.. model.Trees.SelectMany(Numbers)]);

    private static string Hash(DecisionTree tree) => Bits.Hash(Numbers(tree));

    private static IEnumerable<double> Numbers(DecisionTree tree) =>
        [.. tree.Features.Select(feature => (double)feature), .. tree.Thresholds, .. tree.Values, .. tree.Impurities];

    /// <summary>The results of scikit-learn for one combination of settings.</summary>
    private sealed record Reference(
        string Name, string Estimator, JsonElement Settings, int[] Nodes, double[] Predicted, double[] Importances,
        double[][]? FirstProbabilities)
    {
        private static readonly JsonSerializerOptions Options = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

        public static readonly Reference[] All = JsonSerializer.Deserialize<Reference[]>(
            File.ReadAllText(Tables.PathOf("trees.json")), Options)!;

        public TreeModel Train(FeatureBlock train) => Estimator switch
        {
            "DecisionTreeClassifier" => Tables.Train(With(new TreeClassifierTrainer { Criterion = Criterion }).Start(), train),
            "DecisionTreeRegressor" => Tables.Train(With(new TreeRegressorTrainer()).Start(), train),
            "RandomForestClassifier" => Tables.Train(
                With(new ForestClassifierTrainer { Criterion = Criterion, NEstimators = Setting("n_estimators", 100) }).Start(), train),
            _ => Tables.Train(With(new ForestRegressorTrainer { NEstimators = Setting("n_estimators", 100) }).Start(), train),
        };

        private ClassCriterion Criterion => Settings.TryGetProperty("criterion", out _) ? ClassCriterion.Entropy : ClassCriterion.Gini;

        private TreeTraining<TModel> With<TModel>(TreeTraining<TModel> estimator) => estimator with
        {
            RandomState = Settings.GetProperty("random_state").GetUInt32(),
            MaxDepth = Settings.TryGetProperty("max_depth", out var depth) ? depth.GetInt32() : null,
            MinSamplesSplit = Setting("min_samples_split", 2),
            MinSamplesLeaf = Setting("min_samples_leaf", 1),
            MaxFeatures = !Settings.TryGetProperty("max_features", out var features) ? estimator.MaxFeatures
                    : features.ValueKind == JsonValueKind.String ? features.GetString() == "sqrt" ? MaxFeatures.Sqrt : MaxFeatures.Log2
                    : features.TryGetInt32(out var count) ? MaxFeatures.Exactly(count)
                    : MaxFeatures.Share(features.GetDouble()),
        };

        private int Setting(string name, int otherwise) => Settings.TryGetProperty(name, out var value) ? value.GetInt32() : otherwise;
    }
}
