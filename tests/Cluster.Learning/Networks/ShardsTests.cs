namespace Cluster.Learning.Training;

public sealed class ShardsTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(8)]
    [InlineData(13)]
    public void Total_InAnyOrderAndGrouping_HasTheSameBits(int shards)
    {
        var random = new Random(shards);
        var values = Enumerable.Range(0, shards).Select(_ => Enumerable.Range(0, 50).Select(_ => random.NextSingle() * 100).ToArray())
            .ToArray();

        var totals = Enumerable.Range(0, 200).Select(_ =>
        {
            var parts = values.Select(Partial (one, shard) => ShardSums.Of(shard, new Gradient(1, one[0], [.. one], [shard]))).ToArray();
            for (; parts.Length > 1; parts = [parts[0].Merge(parts[1]), .. parts[2..]])
                random.Shuffle(parts);
            return ((ShardSums)parts[0]).Total();
        }).ToList();

        Assert.All(totals, total => Assert.Equal(totals[0].Values, total.Values));
        Assert.All(totals, total => Assert.Equal((shards, 0f), (total.Rows, total.Buffers[0])));
        Assert.Equal(values.Sum(one => one[7]), totals[0].Values[7], 0.001f);
    }

    [Theory]
    [InlineData(150, 8, 2)]
    [InlineData(100_003, 3, 782)]
    [InlineData(70_000, 1, 1)]
    public void Epoch_TakesEachRowOnce_AndTheNextOneInAnotherOrder(int rows, int shards, int steps)
    {
        var batches = new Batches(rows, shards, steps, RandomState: 0);

        var taken = Enumerable.Range(steps, steps)
            .SelectMany(step => Enumerable.Range(0, shards).SelectMany(shard => batches.Of(step, shard))).ToList();

        Assert.Equal(
            Enumerable.Range(0, rows),
            taken.SelectMany(share => Enumerable.Range((int)share.Window.FirstRow + share.From, share.To - share.From)).Order());
        Assert.Equal(rows, taken.Select(share => share.Window).Distinct().Sum(window => window.Rows));
        Assert.NotEqual(batches.Of(0, 0).First().Window.Seed, taken[0].Window.Seed);
    }
}
