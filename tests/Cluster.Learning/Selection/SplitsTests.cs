using System.Text.Json;

namespace Cluster.Learning.Training;

public sealed class SplitsTests
{
    [Theory]
    [InlineData("iris")]
    [InlineData("wine")]
    [InlineData("breast_cancer")]
    [InlineData("digits")]
    [InlineData("diabetes")]
    public void TrainTest_Seed42_TakesTheGoldenRows(string name)
    {
        using var golden = JsonDocument.Parse(File.ReadAllText(Tables.PathOf($"splits-{name}.json")));
        var split = Splits.TrainTest(Tables.Read(name).Rows, 42, testSize: 0.2);
        Assert.Equal(Tables.Rows(golden, "train"), split.Train);
        Assert.Equal(Tables.Rows(golden, "test"), split.Test);
    }

    [Fact]
    public void All_ManySizesAndSeeds_TakeScikitLearnsRows()
    {
        var labels = Whole(Tables.Reference("splits", "labels"));
        foreach (var expected in Tables.Reference("splits", "seeds").EnumerateArray())
        {
            var (rows, seed) = (expected.GetProperty("rows").GetInt32(), expected.GetProperty("seed").GetUInt32());
            var classes = labels[..rows];
            Same([Splits.TrainTest(rows, seed, testSize: 0.5)], expected, "half");
            Same([Splits.TrainTest(rows, seed)], expected, "quarter");
            Same([Splits.TrainTest(rows, seed, testSize: 3, trainSize: 2)], expected, "counts");
            Same(Splits.Folds(rows, 4, seed), expected, "kfold");
            Same(Splits.Shuffle(rows, seed, 3, testSize: 0.3), expected, "shuffle");
            if (rows == 5)
                continue;
            Same([Splits.TrainTest(rows, seed, testSize: 0.3, classes: classes)], expected, "stratified");
            Same(Splits.StratifiedFolds(classes, 3, seed), expected, "stratified kfold");
        }
    }

    [Fact]
    public void Folds_NoSeed_KeepTheOrderOfRows()
    {
        Same(Splits.Folds(25, 4), Tables.Reference("splits", "kfold"));
        Same(Splits.StratifiedFolds(Whole(Tables.Reference("splits", "labels")), 3), Tables.Reference("splits", "stratified kfold"));
    }

    [Theory]
    [InlineData(1, null, null)]
    [InlineData(10, 10.0, null)]
    [InlineData(10, 0.6, 0.6)]
    [InlineData(10, 1.5, null)]
    [InlineData(10, 0.0, null)]
    [InlineData(10, double.NaN, null)]
    [InlineData(10, null, 11.0)]
    public void TrainTest_ImpossibleSizes_AreRefused(int rows, double? test, double? train) =>
        Assert.ThrowsAny<ArgumentException>(() => Splits.TrainTest(rows, 0, test, train));

    private static int[] Whole(JsonElement numbers) => [.. numbers.EnumerateArray().Select(number => number.GetInt32())];

    private static void Same(RowSplit[] splits, JsonElement parent, string name)
    {
        var expected = parent.GetProperty(name);
        // A single split is stored directly, and several are stored as a list.
        if (expected[0][0].ValueKind == JsonValueKind.Number)
            SameRows(splits.Single(), expected);
        else
            Same(splits, expected);
    }

    private static void Same(RowSplit[] splits, JsonElement expected)
    {
        Assert.Equal(expected.GetArrayLength(), splits.Length);
        for (var i = 0; i < splits.Length; i++)
            SameRows(splits[i], expected[i]);
    }

    private static void SameRows(RowSplit split, JsonElement expected)
    {
        Assert.Equal(Whole(expected[0]), split.Train);
        Assert.Equal(Whole(expected[1]), split.Test);
    }
}
