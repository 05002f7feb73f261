using Cluster.Silo.Transactions.Protocol;

namespace Cluster.Tests.Transactions;

public sealed class ArrayMapTests
{
    [Fact]
    public void WithAndWithout_AtRandom_DoWhatASortedDictionaryDoes_AndLeaveEarlierMapsAlone()
    {
        var (random, map, model) = (new Random(1), default(ArrayMap<int, int>), new SortedDictionary<int, int>());
        for (var step = 0; step < 2000; step++)
        {
            var (key, before, entriesBefore) = (random.Next(8), map, model.ToList());
            if (random.Next(2) == 0)
            {
                (map, model[key]) = (map.With(key, step), step);
            }
            else
            {
                map = map.Without(key);
                model.Remove(key);
            }

            Assert.Equal(model.ToList(), map.ToList());
            Assert.Equal(entriesBefore, before.ToList());
            Assert.All(Enumerable.Range(0, 8), sought => Assert.Equal(
                (model.ContainsKey(sought), model.GetValueOrDefault(sought)), (map.ContainsKey(sought), map.GetValueOrDefault(sought))));
        }
    }

    [Fact]
    public void Keys_ThatACultureTakesForTheSame_StayApart()
    {
        var map = default(ArrayMap<string, int>).With("\u00e9", 1).With("e\u0301", 2).With("a", 3).With("B", 4);

        Assert.Equal([4, 3, 2, 1], map.Values);
        Assert.Throws<KeyNotFoundException>(() => map["A"]);
    }
}
