using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;
using Cluster.Silo.Registers.Watching;

namespace Cluster.Tests.Registers;

public sealed class OrderedNamesTests
{
    /// <summary>Two binary searches among 80,000 names.</summary>
    private const int MaxSearchWork = 40;

    [Theory]
    [InlineData("svc/7/", "", false, 0)]
    [InlineData("other/00012", "", false, 10)]
    [InlineData("other/", "other/039989", false, 10)]
    [InlineData("cluster/", "", false, 1)]
    [InlineData(ReservedNames.Sagas, "", false, 0)]
    [InlineData(ReservedNames.Sagas, ReservedNames.Sagas + "039899", true, 100)]
    public void Listing_AmongManyOtherNames_LooksOnlyAtItsRange(string prefix, string after, bool hasReserved, int expected)
    {
        var looks = 0;
        var others = Enumerable.Range(0, 40_000).SelectMany(number => new[] { $"other/{number:d6}", $"{ReservedNames.Sagas}{number:d6}" });
        var names = new OrderedNames(others, name =>
        {
            looks++;
            return name;
        });

        looks = 0;
        names.Add("cluster/zone");
        Assert.InRange(looks, 1, MaxSearchWork);

        looks = 0;
        Assert.Equal(expected, names.In(new NameRange(prefix, after, hasReserved)).Count());
        Assert.InRange(looks, expected, expected + MaxSearchWork);
    }

    [Fact]
    public void Write_AfterAListing_ComparesNoNames_AndTheNextListingSortsOnlyItsName()
    {
        var (table, looks) = (new LeafTable<int>(name => name.Length), 0);
        Enumerable.Range(0, 10_000).ToList().ForEach(number => table.Add($"old/{number}"));
        table.Ordered(NameOf);

        looks = 0;
        table.Add("new/a");
        table.Remove(table.Add("new/b"));
        Assert.Equal(0, looks);
        Assert.Equal(["new/a"], table.Ordered(NameOf).In(new NameRange("new/")));
        Assert.InRange(looks, 1, 2 * MaxSearchWork);

        ReadOnlySpan<char> NameOf(string name)
        {
            looks++;
            return name;
        }
    }

    [Fact]
    public void Listing_WhileKeysComeAndGo_MatchesAScan()
    {
        var random = new Random(1);
        string[] parts = ["a", "B", "/", "\0", "\uffff", "é", ReservedNames.Sagas, "cluster/sagas0"];
        string Name(int length) => string.Concat(random.GetItems(parts, length));
        var (table, all) = (new LeafTable<int>(name => name.Length), new HashSet<string>(StringComparer.Ordinal));
        for (var round = 0; round < 60; round++)
        {
            var added = Enumerable.Range(0, 200).Select(_ => "vc"[random.Next(2)] + Name(random.Next(1, 5)));
            foreach (var key in added.Where(all.Add))
                table.Add(key);
            var gone = round == 30 ? "" : Name(round % 10 == 0 ? 1 : 2);
            foreach (var key in all.Where(key => key[1..].StartsWith(gone, StringComparison.Ordinal)).ToList().Where(all.Remove))
                table.Remove(table.Find(key)!);

            var range = new NameRange(Name(round % 3), Name(random.Next(3)), HasReserved: round % 2 == 0);
            var scanned = all.Where(key => key[1..].StartsWith(range.Prefix, StringComparison.Ordinal))
                .Where(key => string.CompareOrdinal(key[1..], range.After) > 0)
                .Where(key => range.HasReserved || !ReservedNames.Has(key.AsSpan(1)));
            Assert.Equal(scanned.Order(RegisterKeys.Order), table.Ordered(key => key.AsSpan(1)).In(range));
        }
    }

    [Fact]
    public void Listing_WithALimit_StopsAtTheFirstNames_OfStrongValuesAndOfCounters()
    {
        var value = new Versioned(new Carstamp(1, 1, 0), default, [1]);
        var numbers = Enumerable.Range(0, 1000).ToList();
        var replica = new RegisterReplica(1, numbers.Select(number => new StoredEntry($"{number:d4}", value)));
        numbers.ForEach(number => replica.Weak.Merge($"c{number:d4}", ConvergentState.Of(Counter.Empty.Add(actor: 1, 7))));
        var (first, visits) = (new FirstNames(3), 0);

        foreach (var (key, _) in replica.Weak.All(new NameRange("0"), first.Wants))
        {
            first.Add(key);
            visits++;
        }

        Assert.Equal(["c0000", "v0000", "c0001"], first.Take());
        Assert.InRange(visits, 3, 6);
    }
}
