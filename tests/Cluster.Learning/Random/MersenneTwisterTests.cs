using System.Text.Json;

namespace Cluster.Learning.Training;

// The expected numbers come from numpy 1.24.2.
public sealed class MersenneTwisterTests
{
    [Fact]
    public void NextBelow_AnyBound_GivesNumpysIntegers()
    {
        var random = new MersenneTwister(7);
        Assert.Equal([752595690692, 108744157686, 291964244179, 650496783975], Draw(random, 1L << 40, 4));
        Assert.Equal([0, 0], Draw(random, 1, 2));
        Assert.Equal([9, 7, 8, 9, 8], Draw(random, 10, 5));
        Assert.Equal([1, 2, 5, 3, 0, 4, 6, 7], random.Permutation(8));
        Assert.Equal([283194443, 2896227127], Draw(random, 1L << 32, 2));
    }

    [Fact]
    public void NextBelow_AfterTheStateWasRefilled_GivesNumpysIntegers() =>
        Assert.Equal([1003956204, 1315897766], Draw(new MersenneTwister(uint.MaxValue), int.MaxValue, 700)[^2..]);

    [Theory]
    [InlineData("iris")]
    [InlineData("digits")]
    public void Permutation_OfATablesRows_IsScikitLearnsSplit(string table)
    {
        using var split = JsonDocument.Parse(File.ReadAllText(Tables.PathOf($"splits-{table}.json")));
        int[] rows = [.. Tables.Rows(split, "test"), .. Tables.Rows(split, "train")];
        Assert.Equal(rows, new MersenneTwister(42).Permutation(rows.Length));
    }

    private static long[] Draw(MersenneTwister random, long bound, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => random.NextBelow(bound))];
}
