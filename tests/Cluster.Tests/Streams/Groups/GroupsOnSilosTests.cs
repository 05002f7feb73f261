using Cluster.Streams;

namespace Cluster.Tests.Streams.Groups;

[Collection(nameof(StreamSilos))]
public sealed class GroupsOnSilosTests(StreamSilos cluster)
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Top_InRegistersAndAView_FollowsRefundsAndABuildWithExpiry()
    {
        var noon = new DateTime(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
        var shops = cluster.Streams.From(new PushedEvents<Purchase>()).WithTime(sale => sale.Time, TimeSpan.Zero, Idleness.Never)
            .GroupBy(sale => sale.Shop);
        var stream = await Best(shops, 3).StartAsync("best-shops", Ended);
        await stream.PushAsync([new Purchase("a", 4, noon), new("b", 3, noon), new("c", 2, noon), new("d", 1, noon)], null, Ended);
        await HasRanksAsync("1230");
        await stream.PushAsync([new Purchase("a", -4, noon)], null, Ended);
        await HasRanksAsync("0123");

        await Best(shops.ExpireAfter(TimeSpan.FromHours(1)), 2).StartAsync("best-shops", Ended);
        await HasRanksAsync("0120");
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Watermark is not null);
        await stream.PushAsync([new Purchase("d", 1, noon.AddMinutes(50)), new("d", 1, noon.AddMinutes(100))], null, Ended);
        await HasRanksAsync("0001");
        await stream.StopAsync(Ended);

        await cluster.ShowsAsync("best_shops", new Takings("d", 3));
    }

    private static StreamOutputs Best(GroupedStream<string, Purchase> shops, int count)
    {
        var top = shops.Select(g => new Takings(g.Key, g.Sum(sale => sale.Price)))
            .Top(count, by: shop => shop.Total, (shop, rank) => (Takings: shop, Rank: rank));
        return top.Select(row => KeyValuePair.Create(row.Takings.Shop, row.Rank)).To(new RegisterOutput<int>("best/"))
            .And(top.Select(row => row.Takings).ToView("best_shops"));
    }

    /// <summary>Waits for the ranks of the shops a to d. A shop without a register has 0.</summary>
    private async Task HasRanksAsync(string ranks) => await Eventually.GivesAsync(
        async () => string.Concat(await Task.WhenAll("abcd".Select(
            async shop => (await cluster.Client.Registers.Get<int>($"best/{shop}").ReadAsync(cancellationToken: Ended)).Value))),
        found => found == ranks);
}
