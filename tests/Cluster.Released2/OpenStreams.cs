using Cluster;
using Cluster.Streams;

/// <summary>
/// Streams with open windows, sessions and groups of groups: "fill-streams" starts them, and "check-streams" goes on with them.
/// </summary>
internal static class OpenStreams
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 5, 12, 0, 0, TimeSpan.Zero);

    public static async Task FillAsync(ClusterClient cluster, Func<string, string, Task> expect)
    {
        var sales = cluster.Streams.From(new PushedEvents<Sale>());
        var timed = sales.WithTime(sale => sale.Time, TimeSpan.FromDays(1));
        var cities = sales.GroupBy(sale => sale.City).Select(g => new Total(g.Key, g.Sum(sale => sale.Price), g.Count()));
        var stream = await cities.ToView("cities")
            .And(cities.GroupBy(_ => "all").Select(g => new Total(g.Key, g.Max(city => city.Sum), g.Sum(city => city.Count)))
                .ToView("regrouped"))
            .And(Totals(timed.SessionWindow(TimeSpan.FromMinutes(10))).ToView("sessions"))
            .And(Totals(timed.TumblingWindow(TimeSpan.FromHours(1)).Distinct().TumblingWindow(TimeSpan.FromHours(2))).ToView("distinct"))
            .And(Totals(sales.WithTime(sale => sale.Time, TimeSpan.FromDays(2)).TumblingWindow(TimeSpan.FromHours(1))).ToView("hours"))
            .StartAsync("open");
        for (var count = 1; count <= 3; count++)
        {
            await stream.PushAsync([new Sale("Cork", 1m, Noon.AddMinutes(count))]);
            await expect("cities", $"Cork {count} {count}");
        }

        // 3ca0306 counted each update.
        await expect("regrouped", "all 3 6");
    }

    public static async Task CheckAsync(ClusterClient cluster, Func<string, string, Task> expect)
    {
        await expect("regrouped", "all 3 3");
        await cluster.Streams.Get("open").PushAsync(
            [new Sale("Cork", 1m, Noon.AddMinutes(3)), new Sale("Cork", -2m, Noon.AddMinutes(4)), new Sale("Graz", 1m, Noon.AddDays(3))]);
        await expect("regrouped", "all 2 6");
        await expect("sessions", "Cork 2 5");
        await expect("distinct", "Cork 1 4");
        await expect("hours", "Cork 2 5");
    }

    private static EventStream<Total> Totals(WindowedStream<Sale> windows) =>
        windows.GroupBy(sale => sale.City).Select(g => new Total(g.Key, g.Sum(sale => sale.Price), g.Count()));
}
