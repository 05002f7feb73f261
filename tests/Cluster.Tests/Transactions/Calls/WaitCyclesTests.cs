using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Tests.Transactions;

public sealed class WaitCyclesTests
{
    /// <summary>Each item is "holders&lt;waiters", where a digit is a transaction and a higher one is younger.</summary>
    [Theory]
    [InlineData("1<2 2<3", "")]
    [InlineData("1<2 2<1", "2")]
    [InlineData("12<1", "")]
    [InlineData("12<12", "2")]
    [InlineData("1<92 2<3 3<1", "3")]
    [InlineData("1<2 2<1 3<4 4<3", "24")]
    [InlineData("2<13 13<2", "2")]
    public void Victims_AreTheYoungestOfEachCycle(string items, string victims)
    {
        var waits = items.Split(' ').Select(item => item.Split('<')).Select(sides => new ContendedItem("x", Of(sides[0]), Of(sides[1])));

        Assert.Equal(victims, string.Concat(WaitCycles.FindVictims(waits).Order().Select(victim => (char)victim.StartedAt)));
    }

    private static ItemContender[] Of(string digits) =>
        [.. digits.Select(digit => new ItemContender(new TransactionOrigin(new(digit, 1, 1, 1), "", "", null), default, 0, true, default))];
}
