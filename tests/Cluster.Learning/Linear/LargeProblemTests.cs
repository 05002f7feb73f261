namespace Cluster.Learning.Training;

/// <summary>Linear models on long, wide, sparse and weighted rows.</summary>
public sealed class LargeProblemTests
{
    [LongestTheory]
    [InlineData(90_000, 13, 0, 2, 1e-10)]
    [InlineData(3000, 21, 0, 3, 1e-10)]
    [InlineData(200, 701, 0, 3, 1e-4)]
    [InlineData(1500, 0, 3000, 4, 1e-6)]
    [InlineData(1500, 3, 3000, 2, 1e-6)]
    public void Classifiers_AnyShape_ReachTheOptimum(int rows, int dense, int sparse, int classes, double tolerance)
    {
        var table = Table(rows, dense, sparse, classes);
        foreach (var loss in new[] { ClassifierLoss.Softmax, ClassifierLoss.SquaredHinge })
        {
            AssertOptimum(new ClassifierTraining(loss, 0.1, true), table, tolerance);
            AssertOptimum(new ClassifierTraining(loss, 0.1, false), Weighted(table), tolerance);
        }
    }

    [LongTheory]
    [InlineData(ClassifierLoss.Softmax, 0)]
    [InlineData(ClassifierLoss.Softmax, 50)]
    [InlineData(ClassifierLoss.SquaredHinge, 0)]
    [InlineData(ClassifierLoss.SquaredHinge, 50)]
    internal void Classifiers_OutlierOnTheRightSide_CountsAsARowWithoutLoss(ClassifierLoss loss, int sparse)
    {
        var table = Table(3000, 30, sparse, 2);
        (table.Columns[1][701], table.Target[701]) = (1000, 1);
        var expected = Tables.Train(new ClassifierTraining(loss, 1, true).Start(), table);
        table.Columns[1][701] = 999_999_999;
        AssertNear(expected.Functions, Tables.Train(new ClassifierTraining(loss, 1, true).Start(), table).Functions, 1e-4);
    }

    [Theory]
    [InlineData(0, 2, "80232083A0A22144")]
    [InlineData(200, 3, "1F0D218D6E88B2C2")]
    public void Classifiers_WeightedRowsInAnyPartitioning_GiveTheSameBits(int sparse, int classes, string hash) =>
        Assert.Equal(hash, Bits.HashOfAll(
            Weighted(Table(sparse > 0 ? 600 : 2500, sparse > 0 ? 2 : 35, sparse, classes)),
            new LogisticRegressionTrainer().Start,
            model => Bits.Hash(Numbers(model.Functions)))[..16]);

    [LongFact]
    public void LogisticRegression_SampledRowsInAnyPartitioning_GivesTheSameBits()
    {
        var (table, start) = (Table(80_000, 12, 0, 2), new LogisticRegressionTrainer().Start());
        Assert.Equal(Numbers(Tables.Train(start, table).Functions), Numbers(Tables.Train(start, Tables.Cut(table, 64)).Functions));
    }

    [LongTheory]
    [InlineData(1)]
    [InlineData(1e90)]
    [InlineData(1e-90)]
    public void Weights_OfAnySize_CountAsRepeatedRows(double unit)
    {
        // Dependent columns, a constant one, and an outlier in a row without weight.
        var table = Weighted(Table(900, 3, 0, 3));
        var oneHot = Enumerable.Range(0, 3).Select(kind => table.Target.Select((_, row) => row % 3 == kind ? 1.0 : 0).ToArray());
        table = table with { Columns = [.. table.Columns, .. oneHot, [.. Enumerable.Repeat(7.3, table.Rows)]] };
        table.Columns[0][0] = 1e30;
        var repeated = Tables.Take(table, [.. table.Weights!.SelectMany((weight, row) => Enumerable.Repeat(row, (int)weight))]);
        var blocks = Tables.Cut(table with { Weights = [.. table.Weights!.Select(weight => weight * unit)] }, 30);

        foreach (var alpha in new[] { 0, 40 })
        {
            var model = Tables.Train(new RidgeTrainer { Alpha = alpha * unit }.Start(), blocks);
            AssertNear([Tables.Train(new RidgeTrainer { Alpha = alpha }.Start(), repeated)], [model], 1e-12);
        }
        foreach (var loss in new[] { ClassifierLoss.Softmax, ClassifierLoss.SquaredHinge })
        {
            var model = Tables.Train(new ClassifierTraining(loss, 1 / unit, true).Start(), blocks);
            AssertNear(Tables.Train(new ClassifierTraining(loss, 1, true).Start(), repeated).Functions, model.Functions, 1e-8);
        }
    }

    [LongFact]
    public void LogisticRegression_OrdinaryTable_SumsSecondDerivativesOnce()
    {
        var (table, passes) = (Table(16_000, 50, 0, 2), new List<TrainingStep>());
        for (var step = new LogisticRegressionTrainer().Start(); step is Pass<LinearClassifier> pass; passes.Add(pass))
            step = pass.Complete(pass.ForSilos.Compute(table));
        Assert.Single(passes, pass => pass is NewtonPass or QuasiNewtonPass { Losses.WithCurvature: true });
        Assert.InRange(passes.Count, 3, 18);
    }

    [LongFact]
    public void WideProblem_ThatDoesNotConverge_Warns()
    {
        var table = Table(300, 60, 8, 3);
        for (var i = 0; i < 3 * 59; i++)
            Lanes.AddScaled(table.Columns[i % 59], 1, table.Columns[i % 59 + 1]);
        Assert.Contains("before it reached the optimum", Tables.Train(new LogisticRegressionTrainer().Start(), table).Warning);
    }

    // The rows are separable, so the optimum hardly moves with a large C.
    [LongFact]
    public void WideProblem_WithHardlyAnyPenalty_ReachesTheOptimumOrWarns()
    {
        var table = Table(13, 0, 3000, 2);
        var expected = Tables.Train(new LinearSvcTrainer { C = 1000 }.Start(), table);
        var model = Tables.Train(new LinearSvcTrainer { C = 1e9 }.Start(), table);
        Assert.Null(expected.Warning);
        if (model.Warning is null)
            AssertNear(expected.Functions, model.Functions, 0.01 * Lanes.Largest(expected.Functions[0].Coefficients));
    }

    // The numbers are the difference between two of scikit-learn's three functions.
    [LongFact]
    public void LogisticRegression_ThirdClassWithoutWeight_KeepsTheMultinomialPenalty()
    {
        var table = new FeatureBlock(0, [[1, 2, 3, 4, 5, 6]], [0, 0, 2, 0, 2, 1]) { Weights = [1, 1, 1, 1, 1, 0] };
        AssertNear([new([0.782188], -2.868845)], Tables.Train(new LogisticRegressionTrainer().Start(), table).Functions, 1e-5);
    }

    [LongTheory]
    [InlineData(1_000_000, 1, "at most 4,000,000")]
    [InlineData(50, 1e15, "Remove the outliers")]
    public void WideProblem_BeyondALimit_IsRefused(int sparse, double value, string words)
    {
        var table = Table(100, 1, sparse, 5);
        table.Columns[0][7] = value;
        Assert.Contains(words, Assert.Throws<InvalidOperationException>(() => Tables.Train(new LinearSvcTrainer().Start(), table)).Message);
    }

    // The gradient is zero at the optimum. This method computes it with the textbook formulas.
    private static void AssertOptimum(ClassifierTraining training, FeatureBlock table, double tolerance)
    {
        var model = Tables.Train(training.Start(), Tables.Cut(table, 3));
        var (values, isHinge) = (model.Decide(table), training.Loss == ClassifierLoss.SquaredHinge);
        double[][] columns = [.. table.Columns, .. table.Sparse?.ToColumns() ?? []];
        Assert.Null(model.Warning);
        foreach (var (k, function) in model.Functions.Index())
        {
            var slopes = table.Target.Select((target, row) =>
            {
                var side = target == (values.Length == 1 ? 1 : k) ? 1 : -1;
                var all = values.Sum(other => Math.Exp(other[row])) + (values.Length == 1 ? 1 : 0);
                var slope = isHinge ? -2 * side * Math.Max(0, 1 - side * values[k][row]) : Math.Exp(values[k][row]) / all - (side + 1) / 2;
                return training.C * slope * (table.Weights?[row] ?? 1);
            }).ToArray();
            var allowed = tolerance * training.C * table.Rows;
            foreach (var (column, coefficient) in columns.Zip(function.Coefficients))
                Assert.Equal(-coefficient, Lanes.Dot(column, slopes), allowed);
            Assert.Equal(isHinge || !training.FitIntercept ? -function.Intercept : 0, training.FitIntercept ? slopes.Sum() : 0, allowed);
        }
    }

    private static void AssertNear(LinearModel[] expected, LinearModel[] actual, double tolerance) =>
        Assert.Equal(Numbers(expected), Numbers(actual), (one, other) => Math.Abs(one - other) <= tolerance);

    private static double[] Numbers(LinearModel[] functions) => [.. functions.SelectMany(one => one.Coefficients.Append(one.Intercept))];

    private static FeatureBlock Weighted(FeatureBlock table) => table with { Weights = [.. table.Target.Select((_, row) => row % 5.0)] };

    // Each feature is weakly correlated with one class. Some sparse rows are empty.
    private static FeatureBlock Table(int rows, int dense, int sparse, int classes)
    {
        var random = new Random(3);
        double[] target = [.. Enumerable.Range(0, rows).Select(_ => random.Next(classes))];
        var columns = Enumerable.Range(0, dense)
            .Select(i => Array.ConvertAll(target, kind => 3 * random.NextDouble() - (i % classes == kind ? 1 : 1.4)));
        var (starts, terms) = (new List<int> { 0 }, new List<int>());
        for (var row = 0; row < rows && sparse > 0; row++, starts.Add(terms.Count))
        {
            var words = Enumerable.Range(0, row % 13).Select(_ => random.Next(random.Next(sparse - classes)) + (int)target[row]);
            terms.AddRange(words.Distinct().Order());
        }
        return new FeatureBlock(0, [.. columns], target)
        {
            Sparse = sparse > 0 ? new SparseRows(sparse, [.. starts], [.. terms], [.. terms.Select(_ => 1 - random.NextDouble())]) : null,
        };
    }
}
