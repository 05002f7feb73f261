using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Cluster.Learning.Training;

public sealed class BoostingTests
{
    private static readonly BoostingSettings Small =
        new(IsClassifier: true) { MaxIter = 10, MaxLeafNodes = 8, LearningRate = 0.3, L2Regularization = 1, MinSamplesLeaf = 5 };

    public static MatrixTheoryData<string, string> GoldenCases =>
        new(["breast_cancer", "diabetes", "digits", "iris", "wine"], ["default", "small"]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestTheory]
    [MemberData(nameof(GoldenCases))]
    public async Task Predictions_AreThoseOfScikitLearn(string table, string variant)
    {
        using var file = JsonDocument.Parse(await File.ReadAllTextAsync(Tables.PathOf("hist_gradient_boosting.json"), Token));
        var golden = file.RootElement.GetProperty("results").GetProperty($"{table}/{variant}");
        var settings = (variant == "small" ? Small : new(true)) with { IsClassifier = table != "diabetes" };
        var (train, test) = Tables.ReadSplit(table);

        var model = await LocalBoosting.RunAsync(settings, [train]);

        var predicted = model.Predict(test);
        Assert.Equal(golden.GetProperty("first_predictions").Numbers(), predicted[..10], AreNear);
        if (!settings.IsClassifier)
        {
            Assert.Equal(golden.GetProperty("test_score").GetDouble(), new RegressionScore().Add(test.Target, predicted).R2, 1e-9);
            return;
        }
        var text = Encoding.UTF8.GetBytes(string.Join('\n', predicted) + "\n");
        Assert.Equal(golden.GetProperty("predictions_sha256").GetString(), Convert.ToHexStringLower(SHA256.HashData(text)));
        var probabilities = model.Loss.Probabilities(model.Scores(test));
        foreach (var (row, expected) in golden.GetProperty("first_probabilities").EnumerateArray().Index())
            Assert.Equal(expected.Numbers(), probabilities.Select(column => column[row]), AreNear);

        static bool AreNear(double one, double other) => Math.Abs(one - other) < 1e-9;
    }

    [Theory]
    [InlineData("breast_cancer", "B8A07207FE4394DE")]
    [InlineData("wine", "5E3DF416B83C5A68")]
    [InlineData("diabetes", "B3037F055D7D7B6B")]
    public async Task Model_OnAnyShardsAndProcessor_HasTheSameBits(string name, string hash)
    {
        var (table, settings) = (Tables.Read(name), Small with { IsClassifier = name != "diabetes", EarlyStopping = true });

        foreach (var (blocks, shards) in new[] { (1, 1), (7, 2), (64, 5) })
            Assert.Equal(hash, Hash(await LocalBoosting.RunAsync(settings, [.. Tables.Cut(table, blocks).Reverse()], shards)));
    }

    [Fact]
    public async Task Shards_LostOrAskedAgainAtAnyOrder_GiveTheSameBits()
    {
        var (blocks, settings) = (Tables.Cut(Tables.Read("wine"), 2), Small with { MaxIter = 4, EarlyStopping = true });
        var plan = await LocalBoosting.PlanAsync(settings, blocks);
        var (shards, orders, random) = (Array.ConvertAll(blocks, Load), new List<ShardOrder>(), new MersenneTwister(1));
        var booster = new Booster(settings, plan, order =>
        {
            orders.Add(order);
            if (random.NextBelow(4) is < 2 and var lost)
                shards[lost] = Load(blocks[lost]);
            shards[0].Answer(orders[(int)random.NextBelow(orders.Count)], Token);
            return Task.FromResult(shards[0].Answer(order, Token).Merge(shards[1].Answer(order, Token)));
        });

        while (!booster.IsDone)
            booster.Add(await booster.NextAsync());

        Assert.Equal(Hash(await LocalBoosting.RunAsync(settings, blocks)), Hash(booster.Model));

        BoostingShard Load(FeatureBlock block) => new(plan, block.Rows, [block]);
    }

    [LongestFact]
    public async Task Shard_LostAfterManyTrees_CatchesUpInSeveralOrders()
    {
        var blocks = Tables.Cut(Tables.Read("diabetes"), 1);
        var settings = new BoostingSettings(IsClassifier: false) { MaxIter = 90, MaxLeafNodes = null, MinSamplesLeaf = 1, MaxBins = 16 };
        var plan = await LocalBoosting.PlanAsync(settings, blocks);
        var (shard, largest) = (Load(), 0);
        var booster = new Booster(settings, plan, order =>
        {
            largest = Math.Max(largest, order.Recent.Sum(tree => tree.Length));
            return Task.FromResult<Partial>(shard.Answer(order, Token));
        });

        while (!booster.IsDone)
        {
            shard = booster.Iterations == 88 ? Load() : shard;
            booster.Add(await booster.NextAsync());
        }

        Assert.True(booster.Model.Trees.Take(88).Sum(tree => tree.Length) > 50_000);
        Assert.InRange(largest, 1, 50_000);
        Assert.Equal(Hash(await LocalBoosting.RunAsync(settings, blocks)), Hash(booster.Model));

        BoostingShard Load() => new(plan, blocks[0].Rows, blocks);
    }

    [Theory]
    [InlineData(127)]
    [InlineData(16_383)]
    [InlineData(16_384)]
    [InlineData(65_535)]
    public void Histogram_OfLargestDerivativesInOneBin_DoesNotOverflow(int rows)
    {
        var largest = float.BitDecrement(2);
        var units = GradientUnits.For(new RowGradient(largest, largest), rows);

        var sums = new HistogramBuilder([new FeatureBins([])], [new byte[rows]])
            .Build([.. Enumerable.Range(0, rows)], [.. Enumerable.Repeat(new RowGradient(-largest, largest), rows)], units).Features[0][0];

        var total = (double)largest * rows;
        Assert.Equal((-total, total, rows), (sums.Gradient * units.Gradient, sums.Hessian * units.Hessian, sums.Rows));
    }

    [Fact]
    public void Bins_OfBothSignsAndMissingValues_LieBetweenTheValues() => Assert.Equal(
        [-5e299, -2, -0.5, 1, 5e299],
        FeatureBins.OfNumbers((double[])[2, double.NaN, -1, 0, 1e300, -3, -0.0, -double.NaN, -1e300], null, 255).Edges);

    private static string Hash(BoostedModel model) =>
        Bits.Hash(model.Loss.Baseline, model.Trees.SelectMany(tree => tree).SelectMany(node => new[] { node.Value, node.Gain }))[..16];
}
