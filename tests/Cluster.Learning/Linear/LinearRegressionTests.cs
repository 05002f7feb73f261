namespace Cluster.Learning.Training;

public sealed class LinearRegressionTests
{
    [Theory]
    [InlineData("LinearRegression", 0)]
    [InlineData("Ridge1", 1)]
    public void Fit_Diabetes_GivesTheGoldenResults(string name, double alpha)
    {
        var (train, test) = Tables.ReadSplit("diabetes");
        var golden = Tables.Golden("diabetes", name);
        var model = Fit(train, alpha == 0 ? new LinearRegressionTrainer().Start() : new RidgeTrainer { Alpha = alpha }.Start());
        Near(golden.GetProperty("coef").Numbers(), golden.GetProperty("intercept").GetDouble(), model, 1e-9);
        Assert.All(golden.GetProperty("first5").Numbers().Zip(model.Predict(test)), pair => Assert.Equal(pair.First, pair.Second, 1e-9));
    }

    [Theory]
    [InlineData("ridge 1e-06", 1e-6, true)]
    [InlineData("ridge 0.01", 0.01, true)]
    [InlineData("ridge 100", 100, true)]
    [InlineData("ridge 1 no intercept", 1, false)]
    [InlineData("no intercept", 0, false)]
    public void Fit_OtherOptions_GivesScikitLearnsCoefficients(string name, double alpha, bool intercept)
    {
        var model = Fit(Tables.ReadSplit("diabetes").Train,
            alpha == 0
                ? new LinearRegressionTrainer { FitIntercept = intercept }.Start()
                : new RidgeTrainer { Alpha = alpha, FitIntercept = intercept }.Start());
        NearReference(name, model, 1e-9);
    }

    [Fact]
    public void Fit_ColumnsThatDependOnOthers_TakesTheSmallestCoefficients()
    {
        var train = Tables.ReadSplit("diabetes").Train;
        var sum = train.Columns[0].Zip(train.Columns[1], (one, two) => one + two).ToArray();
        NearReference(
            "dependent",
            Fit(train with { Columns = [.. train.Columns, train.Columns[2], sum] }, new LinearRegressionTrainer().Start()),
            1e-9);
    }

    [Fact]
    public void Fit_OneHotColumnsBesideAnIntercept_TakesTheSmallestCoefficients()
    {
        var iris = Tables.Read("iris");
        var species = Enumerable.Range(0, 3).Select(kind => iris.Target.Select(value => value == kind ? 1.0 : 0).ToArray());
        var lengths = iris.Columns.Take(3).Select((column, i) => column.Select(value => value * Math.Pow(10, i == 2 ? 3 : i)).ToArray());
        NearReference(
            "one-hot", Fit(new FeatureBlock(0, [.. species, .. lengths], iris.Columns[3]), new LinearRegressionTrainer().Start()), 1e-9);
    }

    [Fact]
    public void Fit_FewerRowsThanColumns_TakesTheSmallestCoefficients() =>
        NearReference(
            "few rows",
            Fit(Tables.Take(Tables.ReadSplit("diabetes").Train, [.. Enumerable.Range(0, 6)]), new LinearRegressionTrainer().Start()),
            1e-9);

    [Fact]
    public void Fit_Longley_GivesTheCertifiedCoefficients()
    {
        // The Longley data from NIST's Statistical Reference Datasets. Its columns are nearly collinear.
        double[][] columns =
        [
            [83.0, 88.5, 88.2, 89.5, 96.2, 98.1, 99.0, 100.0, 101.2, 104.6, 108.4, 110.8, 112.6, 114.2, 115.7, 116.9],
            [
                234289, 259426, 258054, 284599, 328975, 346999, 365385, 363112, 397469, 419180, 442769, 444546, 482704, 502601, 518173,
                554894,
            ],
            [2356, 2325, 3682, 3351, 2099, 1932, 1870, 3578, 2904, 2822, 2936, 4681, 3813, 3931, 4806, 4007],
            [1590, 1456, 1616, 1650, 3099, 3594, 3547, 3350, 3048, 2857, 2798, 2637, 2552, 2514, 2572, 2827],
            [
                107608, 108632, 109773, 110929, 112075, 113270, 115094, 116219, 117388, 118734, 120445, 121950, 123366, 125368, 127852,
                130081,
            ],
            [.. Enumerable.Range(1947, 16)],
        ];
        double[] target = [60323, 61122, 60171, 61187, 63221, 63639, 64989, 63761, 66019, 67857, 68169, 66513, 68655, 69564, 69331, 70551];
        double[] certified =
            [15.0618722713733, -0.0358191792925910, -2.02022980381683, -1.03322686717359, -0.0511041056535807, 1829.15146461355];

        var model = Fit(new FeatureBlock(0, columns, target), new LinearRegressionTrainer().Start());
        Assert.All(certified.Zip(model.Coefficients), pair => Assert.Equal(1, pair.Second / pair.First, 1e-14));
        Assert.Equal(1, model.Intercept / -3482258.63459582, 1e-14);
    }

    [Fact]
    public void Fit_AnyPartitioning_GivesTheSameBits()
    {
        var hash = Bits.HashOfAll(
            Tables.Read("diabetes"), new LinearRegressionTrainer().Start, model => Bits.Hash(model.Coefficients, [model.Intercept]));
        // The hash must be the same with AVX-512, with AVX2 and with neither.
        Assert.Equal("F5BE68DADD14A6A5", hash[..16]);
    }

    [Fact]
    public void Fit_MagnitudesFarApart_StaysExact()
    {
        // y = 3 a + 2^-40 b + 5, where b is huge and a tiny.
        var random = new MersenneTwister(7);
        var a = Enumerable.Range(0, 3000).Select(_ => Math.ScaleB(random.NextBelow(1 << 20), -300)).ToArray();
        var b = Enumerable.Range(0, 3000).Select(_ => Math.ScaleB(random.NextBelow(1 << 20), 200)).ToArray();
        var y = a.Zip(b, (one, two) => Math.ScaleB(one, 300) * 3 + Math.ScaleB(two, -200) + 5).ToArray();
        var model = Fit(new FeatureBlock(0, [a, b], y), new LinearRegressionTrainer().Start());
        Assert.Equal([Math.ScaleB(3, 300), Math.ScaleB(1, -200)], model.Coefficients);
        Assert.Equal(5, model.Intercept);
    }

    [Theory]
    [InlineData(double.NaN, "Column 1 has no value in row 30")]
    [InlineData(double.NegativeInfinity, "Column 1 has an infinite value in row 30")]
    public void Fit_ValueThatIsNoNumber_NamesColumnAndRow(double value, string message)
    {
        var iris = Tables.Read("iris");
        iris.Columns[1][90] = double.NaN;
        iris.Columns[1][30] = value;
        iris.Columns[2][3] = double.NaN;
        var error = Assert.Throws<InvalidCellException>(
            () => Tables.Train(new LinearRegressionTrainer().Start(), [.. Tables.Cut(iris, 7).Reverse()]));
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
    }

    private static LinearModel Fit(FeatureBlock table, TrainingStep<LinearModel> start) => Tables.Train(start, table);

    private static void NearReference(string name, LinearModel model, double tolerance)
    {
        var reference = Tables.Reference("linear", name);
        Near(reference.GetProperty("coef")[0].Numbers(), reference.GetProperty("intercept")[0].GetDouble(), model, tolerance);
    }

    // The tolerance is relative to the largest coefficient.
    private static void Near(double[] coefficients, double intercept, LinearModel model, double tolerance)
    {
        var largest = coefficients.Max(Math.Abs);
        Assert.Equal(coefficients.Length, model.Coefficients.Length);
        Assert.All(coefficients.Zip(model.Coefficients), pair => Assert.Equal(pair.First, pair.Second, tolerance * largest));
        Assert.Equal(intercept, model.Intercept, tolerance * Math.Max(largest, Math.Abs(intercept)));
    }
}
