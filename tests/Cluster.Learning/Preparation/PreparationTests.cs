namespace Cluster.Learning.Training;

public sealed class PreparationTests
{
    [Theory]
    [InlineData("iris")]
    [InlineData("breast_cancer")]
    [InlineData("digits")]
    public void StandardScaler_WithAndWithoutMissingValues_IsScikitLearns(string name)
    {
        var expected = Tables.Reference("preparation", name);
        foreach (var (table, reference) in new[] { (Tables.Read(name), expected), (WithMissing(name), expected.GetProperty("missing")) })
        {
            var scaler = Tables.Train(new ScalerTrainer().Start(), Tables.Cut(table, 7));
            Near(reference.GetProperty("mean").Numbers(), scaler.Means);
            Near(reference.GetProperty("scale").Numbers(), scaler.Deviations);
            Assert.Equal((table.Columns[1][8] - scaler.Means[1]) / scaler.Deviations[1], scaler.Transform(table).Columns[1][8]);
        }
    }

    [Theory]
    [InlineData("iris")]
    [InlineData("breast_cancer")]
    [InlineData("digits")]
    public void SimpleImputer_AnyStrategy_IsScikitLearns(string name)
    {
        var (table, expected) = (WithMissing(name), Tables.Reference("preparation", name).GetProperty("imputed"));
        foreach (var (strategy, key) in new[]
        {
            (ImputerStrategy.Mean, "mean"), (ImputerStrategy.Median, "median"), (ImputerStrategy.Mode, "most_frequent"),
        })
        {
            var imputer = Tables.Train(new ImputerTrainer { Strategy = strategy }.Start(), Tables.Cut(table, 7));
            Near(expected.GetProperty(key).Numbers(), imputer.Values);
            var filled = imputer.Transform(table);
            Assert.Equal(imputer.Values[0], filled.Columns[0][7]);
            Assert.Equal(table.Columns[0][8], filled.Columns[0][8]);
        }
    }

    [Fact]
    public void Median_NegativeNumbers_IsInTheMiddle()
    {
        var table = new FeatureBlock(0, [[-5, 1e300, -0.5, -1e-300, double.NaN, 2], [3, 3, 3, 1, 2, 2]], new double[6]);
        Assert.Equal(
            [-1e-300, 2.5], Tables.Train(new ImputerTrainer { Strategy = ImputerStrategy.Median }.Start(), Tables.Cut(table, 2)).Values);
    }

    [Fact]
    public void SimpleImputer_ColumnWithoutValues_IsRefusedButByAConstant()
    {
        var table = new FeatureBlock(0, [[1, 2], [double.NaN, double.NaN]], new double[2]);
        var error = Assert.Throws<EmptyColumnsException>(() => Tables.Train(new ImputerTrainer().Start(), table));
        Assert.Equal([1], error.Columns);
        var filled = Tables.Train(new ImputerTrainer { Strategy = ImputerStrategy.Constant, FillValue = 7 }.Start(), table)
            .Transform(table);
        Assert.Equal([7, 7], filled.Columns[1]);
    }

    [Fact]
    public void OneHotEncoder_Values_BecomeColumnsInAscendingOrder()
    {
        var table = new FeatureBlock(0, [[3, 1, 3], [0, -0.0, 5]], new double[3]);
        var encoder = Tables.Train(new OneHotTrainer().Start(), [.. Tables.Cut(table, 2).Reverse()]);
        Assert.Equal([[0, 1, 0], [1, 0, 1], [1, 1, 0], [0, 0, 1]], encoder.Transform(table).Columns);

        var other = new FeatureBlock(10, [[1, 2], [5, 5]], new double[2]);
        var error = Assert.Throws<UnknownCategoryException>(() => encoder.Transform(other));
        Assert.Equal((0, 11L), (error.Column, error.Row));
        Assert.Equal([[1, 0], [0, 0], [0, 0], [1, 1]], (encoder with { IgnoreUnknown = true }).Transform(other).Columns);
    }

    // As in reference.py: missing where row and column add up to a multiple of 7.
    private static FeatureBlock WithMissing(string name)
    {
        var table = Tables.Read(name);
        for (var column = 0; column < table.Columns.Length; column++)
        {
            for (var row = 0; row < table.Rows; row++)
            {
                if ((row + column) % 7 == 0)
                    table.Columns[column][row] = double.NaN;
            }
        }
        return table;
    }

    private static void Near(double[] expected, double[] actual) =>
        Assert.All(expected.Zip(actual), pair => Assert.Equal(pair.First, pair.Second, 1e-12 * Math.Max(1, Math.Abs(pair.First))));
}
