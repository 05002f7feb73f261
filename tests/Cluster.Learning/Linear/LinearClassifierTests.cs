namespace Cluster.Learning.Training;

public sealed class LinearClassifierTests
{
    [Theory]
    [InlineData("breast_cancer scaled 0.01")]
    [InlineData("breast_cancer scaled 1")]
    [InlineData("breast_cancer scaled 1000")]
    [InlineData("breast_cancer raw 1")]
    [InlineData("iris scaled 0.01")]
    [InlineData("iris scaled 1")]
    [InlineData("iris scaled 100")]
    [InlineData("wine scaled 0.01")]
    [InlineData("wine scaled 1")]
    [InlineData("wine scaled 100")]
    [InlineData("digits scaled 1")]
    public void LogisticRegression_AnyTable_ReachesScikitLearnsOptimum(string name)
    {
        var words = name.Split(' ');
        var c = double.Parse(words[2], System.Globalization.CultureInfo.InvariantCulture);
        var train = Tables.ReadSplit(words[0]).Train;
        Near("logistic", name, Tables.Train(
            new LogisticRegressionTrainer { C = c }.Start(), words[1] == "raw" ? train : Tables.Standardise(train, train)));
    }

    [Theory]
    [InlineData("iris")]
    [InlineData("wine")]
    [InlineData("breast_cancer")]
    [InlineData("digits")]
    public void LogisticRegression_TestRows_PredictsTheGoldenLabels(string name)
    {
        var (train, test) = Tables.ReadSplit(name);
        var model = Tables.Train(new LogisticRegressionTrainer().Start(), Tables.Standardise(train, train));
        var golden = Tables.Golden(name, "LogisticRegression_scaled");
        Assert.Equal(
            golden.GetProperty("test_pred").EnumerateArray().Select(label => label.GetInt32()),
            model.Predict(Tables.Standardise(test, train)));
        var probabilities = model.PredictProbabilities(Tables.Standardise(test, train));
        for (var row = 0; row < 3; row++)
        {
            var expected = golden.GetProperty("first3_proba")[row].Numbers();
            // The solver that produced the stored results stopped short of the optimum.
            Assert.All(expected.Zip(probabilities), pair => Assert.Equal(pair.First, pair.Second[row], 1e-4));
        }
    }

    [Theory]
    [InlineData("iris 0.01")]
    [InlineData("iris 1")]
    [InlineData("wine 0.01")]
    [InlineData("wine 1")]
    [InlineData("breast_cancer 0.01")]
    [InlineData("breast_cancer 1")]
    [InlineData("breast_cancer 100")]
    [InlineData("wine 100")]
    public void LinearSVC_AnyTable_ReachesScikitLearnsOptimum(string name)
    {
        var words = name.Split(' ');
        var c = double.Parse(words[1], System.Globalization.CultureInfo.InvariantCulture);
        var train = Tables.ReadSplit(words[0]).Train;
        Near("hinge", name, Tables.Train(new LinearSvcTrainer { C = c }.Start(), Tables.Standardise(train, train)));
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 3)]
    [InlineData(true, 12)]
    [InlineData(true, 20)]
    [InlineData(true, 40)]
    public void LogisticRegression_LongTable_ReachesTheOptimum(bool isRare, int width)
    {
        // The table is long enough that training starts on a sample. The sample omits all rows of the rare class.
        var random = new MersenneTwister(5);
        var columns = Enumerable.Range(0, width)
            .Select(_ => Enumerable.Range(0, 100_000).Select(_ => random.NextBelow(1 << 20) / 1e5).ToArray())
            .ToArray();
        var target = Enumerable.Range(0, 100_000)
            .Select(row => isRare ? row is > 600 and < 1000 : columns[0][row] - columns[1][row] + random.NextBelow(1 << 20) / 1e5 > 5)
            .Select(isOne => isOne ? 1.0 : 0)
            .ToArray();
        var table = new FeatureBlock(0, columns, target);
        var model = Tables.Train(new LogisticRegressionTrainer().Start(), table);

        // The gradient is zero at the optimum. For the intercept, the errors sum to zero. For a coefficient, the derivative of the loss
        // cancels that of the penalty.
        var errors = model.PredictProbabilities(table)[1].Zip(target, (probability, truth) => probability - truth).ToArray();
        Assert.Equal(0, errors.Sum(), 1e-7);
        for (var column = 0; column < width; column++)
        {
            Assert.Equal(
                -model.Functions[0].Coefficients[column], errors.Zip(columns[column], (error, value) => error * value).Sum(), 1e-6);
        }

        var blocks = Tables.Cut(table, 7);
        var other = Tables.Train(new LogisticRegressionTrainer().Start(), [.. blocks.Reverse()]);
        Assert.Equal(model.Functions[0].Coefficients, other.Functions[0].Coefficients);
        Assert.Equal(model.Functions[0].Intercept, other.Functions[0].Intercept);
    }

    [Theory]
    [InlineData(70_000, 2, 40, 0.01)]
    [InlineData(3_000, 35, 1, 1e4)]
    public void LogisticRegression_FewLastRowsWithBalancedWeights_ReachesTheOptimum(int rows, int width, int rare, double c)
    {
        var random = new MersenneTwister(5);
        var columns = Enumerable.Range(0, width)
            .Select(_ => Enumerable.Range(0, rows).Select(_ => random.NextBelow(1 << 20) / 1e5).ToArray())
            .ToArray();
        var target = Enumerable.Range(0, rows).Select(row => row >= rows - rare ? 1.0 : 0).ToArray();
        var weights = Array.ConvertAll(target, truth => rows / 2.0 / (truth == 1 ? rare : rows - rare));
        var table = new FeatureBlock(0, columns, target) { Weights = weights };

        var model = Tables.Train(new LogisticRegressionTrainer { C = c }.Start(), table);

        var errors = model.PredictProbabilities(table)[1].Select((one, row) => c * weights[row] * (one - target[row])).ToArray();
        Assert.Equal(0, errors.Sum(), 1e-4);
        foreach (var (column, coefficient) in columns.Zip(model.Functions[0].Coefficients))
            Assert.Equal(-coefficient, errors.Zip(column, (error, value) => error * value).Sum(), 1e-3);
    }

    [Fact]
    public void LogisticRegression_SeparableRowsAndLargeC_ReachesTheOptimum()
    {
        // Nothing but the penalty keeps the coefficient finite. The optimum was computed with 40 digits.
        var table = new FeatureBlock(0, [[-3, -2, -1, 1, 2, 4]], [0, 0, 0, 1, 1, 1]);
        var model = Tables.Train(new LogisticRegressionTrainer { C = 1e8 }.Start(), table);
        Assert.Equal(16.321353711984835, model.Functions[0].Coefficients[0], 1e-9);
        Assert.Equal(0, model.Functions[0].Intercept, 1e-9);
    }

    [Theory]
    [InlineData("iris")]
    [InlineData("breast_cancer")]
    public void LogisticRegression_WithoutIntercept_ReachesTheOptimum(string name)
    {
        var table = Tables.Read(name);
        table = Tables.Standardise(table, table);
        var model = Tables.Train(new LogisticRegressionTrainer { C = 10, FitIntercept = false }.Start(), table);
        var probabilities = model.PredictProbabilities(table)[^1];
        for (var column = 0; column < table.Columns.Length; column++)
        {
            // For each coefficient of the last class, the derivative of the loss must cancel that of the penalty.
            var slope = table.Columns[column]
                .Select((value, row) => value * (probabilities[row] - (table.Target[row] == model.Classes[^1] ? 1 : 0)))
                .Sum();
            Assert.Equal(-model.Functions[^1].Coefficients[column] / 10, slope, 1e-9);
        }
        Assert.All(model.Functions, function => Assert.Equal(0, function.Intercept));
    }

    [Fact]
    public void LogisticRegression_ColumnsThatNearlyDependOnOthers_PredictsAsWithoutThem()
    {
        const double c = 1e10;
        var iris = Tables.Read("iris");
        var table = iris with { Target = [.. iris.Target.Select(label => label == 2 ? 1.0 : 0)] };
        var more = table with
        {
            Columns = [.. table.Columns, [.. table.Columns[0].Select((value, row) => value + 1e-12 * (row % 3))], table.Columns[1]],
        };
        var (one, other) = (
            Tables.Train(new LogisticRegressionTrainer { C = c }.Start(), table),
            Tables.Train(new LogisticRegressionTrainer { C = c }.Start(), more));
        Assert.All(
            one.PredictProbabilities(table)[1].Zip(other.PredictProbabilities(more)[1]),
            pair => Assert.Equal(pair.First, pair.Second, 1e-3));
    }

    [LongestFact]
    public void LogisticRegression_AnyPartitioning_GivesTheSameBits() =>
        // The hashes must be the same with AVX-512, with AVX2 and with neither.
        Assert.Equal(
            "3BEC6CCA55037A25 642F3A0D9ADE8393",
            string.Join(' ', new[] { "breast_cancer", "wine" }.Select(name => HashOfAll(name, new LogisticRegressionTrainer().Start))));

    [Fact]
    public void LinearSVC_AnyPartitioning_GivesTheSameBits() =>
        Assert.Equal("0F2755FF80CEECC4", HashOfAll("wine", new LinearSvcTrainer().Start));

    [Theory]
    [InlineData(1e200)]
    [InlineData(1e-200)]
    public void LogisticRegression_HugeAndTinyNumbers_AreTrainedOn(double unit)
    {
        var iris = Tables.Read("iris");
        var model = Tables.Train(
            new LogisticRegressionTrainer().Start(),
            iris with { Columns = [.. iris.Columns.Take(3), [.. iris.Columns[3].Select(value => value * unit)]] });
        var without = Tables.Train(new LogisticRegressionTrainer().Start(), iris with { Columns = iris.Columns[..3] });
        // A tiny feature would need a huge coefficient, which the penalty prevents. A huge feature's coefficient is hardly penalized. It
        // grows until the loss stops changing, because this column alone separates the first species from the others.
        if (unit < 1)
        {
            Assert.All(
                model.Functions.Zip(without.Functions),
                pair => Assert.Equal(pair.Second.Coefficients[0], pair.First.Coefficients[0], 1e-9));
        }
        else
        {
            Assert.All(model.Functions, function => Assert.InRange(Math.Abs(function.Coefficients[3] * unit), 1, 1000));
        }
    }

    [Theory]
    [InlineData("iris")]
    [InlineData("wine")]
    [InlineData("breast_cancer")]
    [InlineData("digits")]
    public void LinearSVC_TestRows_PredictsTheGoldenLabels(string name)
    {
        var (train, test) = Tables.ReadSplit(name);
        var model = Tables.Train(new LinearSvcTrainer().Start(), Tables.Standardise(train, train));
        var golden = Tables.Golden(name, "LinearSVC_scaled").GetProperty("test_pred").EnumerateArray().Select(label => label.GetInt32())
            .ToArray();
        Assert.Equal(golden, model.Predict(Tables.Standardise(test, train)));
    }

    [Theory]
    [InlineData(1.0, 1.0, "at least two classes")]
    [InlineData(0.5, 1.0, "must hold class numbers")]
    [InlineData(-1.0, 1.0, "must hold class numbers")]
    public void LogisticRegression_TargetWithoutClasses_IsRefused(double one, double other, string message)
    {
        var table = new FeatureBlock(0, [[1, 2]], [one, other]);
        var error = Assert.ThrowsAny<InvalidOperationException>(() => Tables.Train(new LogisticRegressionTrainer().Start(), table));
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void LogisticRegression_ClassNumbersWithGaps_AreKept()
    {
        var iris = Tables.Read("iris");
        var model = Tables.Train(
            new LogisticRegressionTrainer().Start(), iris with { Target = [.. iris.Target.Select(label => label == 2 ? 9.0 : 4)] });
        Assert.Equal([4, 9], model.Classes);
        Assert.Single(model.Functions);
        Assert.Equal([4, 9], model.Predict(iris).Distinct());
    }

    private static string HashOfAll(string table, Func<TrainingStep<LinearClassifier>> start) =>
        Bits.HashOfAll(Tables.Read(table), start, model =>
            Bits.Hash([.. model.Functions.SelectMany(function => function.Coefficients.Append(function.Intercept))]))[..16];

    // The tolerance is 1e-9 times the largest coefficient.
    private static void Near(string part, string name, LinearClassifier model)
    {
        var reference = Tables.Reference(part, name);
        var expected = reference.GetProperty("coef").EnumerateArray().Select(row => row.Numbers()).ToArray();
        var intercepts = reference.GetProperty("intercept").Numbers();
        var largest = expected.Max(row => row.Max(Math.Abs));
        Assert.Equal(expected.Length, model.Functions.Length);
        for (var i = 0; i < expected.Length; i++)
        {
            Assert.All(expected[i].Zip(model.Functions[i].Coefficients), pair => Assert.Equal(pair.First, pair.Second, 1e-9 * largest));
            Assert.Equal(intercepts[i], model.Functions[i].Intercept, 1e-9 * Math.Max(largest, Math.Abs(intercepts[i])));
        }
    }
}
