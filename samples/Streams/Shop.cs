using System.Text.Json;
using Cluster;
using Cluster.Streams;

namespace Streams;

internal sealed record Order(int Id, string Customer, decimal Amount, DateTime Time);

internal sealed record Customer(string Name, string City);

/// <summary>Follows a shop's orders with one stream in C# and one in SQL, prints their results, and drops both.</summary>
internal static class Shop
{
    public static async Task RunAsync(ClusterClient cluster)
    {
        // An interrupted run may have left its streams.
        await DropAsync(cluster);
        var folder = Directory.CreateTempSubdirectory("sample-shop-");
        var (orders, customers) = (Path.Combine(folder.FullName, "orders.jsonl"), Path.Combine(folder.FullName, "customers.jsonl"));
        var noon = DateTime.UtcNow.Date.AddHours(-12);
        Append<Customer>(customers, new("Ada", "Oslo"), new("Bob", "Rome"), new("Eve", "Bonn"));
        Append<Order>(orders, new(1, "Ada", 30, noon), new(2, "Bob", 20, noon), new(2, "Bob", 20, noon), new(3, "Eve", 10, noon));

        var shop = await Describe(cluster.Streams, orders, customers).StartAsync("sample_shop");
        await cluster.Sql.ExecuteAsync($"""
            CREATE STREAM sample_buyers AS
              SELECT Customer, count(DISTINCT Id) AS orders FROM follow({orders}) GROUP BY Customer
            """);
        await CatchUpAsync(shop, events: 7);
        await ShowBestAsync(cluster);

        Console.WriteLine("Ada moves to Cork and orders again.");
        Append(customers, new Customer("Ada", "Cork"));
        await CatchUpAsync(shop, events: 8);
        Append<Order>(orders, new(4, "Ada", 25, noon.AddMinutes(20)), new(5, "Ada", 25, noon.AddMinutes(40)));
        await CatchUpAsync(shop, events: 10);
        await ShowBestAsync(cluster);
        var quiet = await cluster.Streams.ReadViewAsync<string>("sample_quiet");
        Console.WriteLine($"Quiet for 30 minutes: {string.Join(", ", quiet.Order())}");

        await CatchUpAsync(cluster.Streams.Get("sample_buyers"), events: 6);
        var buyers = await cluster.Sql.QueryAsync<(string, long)>($"SELECT * FROM sample_buyers ORDER BY Customer");
        Console.WriteLine($"Orders, counted in SQL: {string.Join(", ", buyers)}");

        await DropAsync(cluster);
        folder.Delete(recursive: true);
    }

    private static StreamOutputs Describe(ClusterStreams streams, string orderFile, string customerFile)
    {
        var orders = streams.From(new JsonFiles<Order>(orderFile));
        var customers = streams.From(new JsonFiles<Customer>(customerFile)).AsTable(customer => customer.Name);

        // Drop duplicates, look up the customer's current city, and keep the top three cities in registers.
        var best = orders.DistinctBy(order => order.Id, within: TimeSpan.FromHours(1))
            .Join(customers, order => order.Customer, (order, customer) => new { customer.City, order.Amount })
            .GroupBy(sale => sale.City).Select(g => new { City = g.Key, Total = g.Sum(sale => sale.Amount) })
            .Top(3, by: city => city.Total, (city, rank) => KeyValuePair.Create($"{rank}", $"{city.City} {city.Total:0}"))
            .To(new RegisterOutput<string>("samples/best/"));

        // Each order moves its customer's timer, so the timer fires only after a pause.
        var quiet = orders.WithTime(order => order.Time, TimeSpan.Zero, Idleness.Never)
            .KeyBy(order => order.Customer)
            .Process<int, string>(
                (order, key) =>
                {
                    key.State = order.Id;
                    key.SetTimer(order.Time.AddMinutes(30));
                },
                onTimer: key =>
                {
                    key.Emit($"{key.Key} after order {key.State}");
                    key.Clear();
                })
            .ToView("sample_quiet");
        return best.And(quiet);
    }

    private static void Append<T>(string file, params T[] rows) =>
        File.AppendAllLines(file, rows.Select(row => JsonSerializer.Serialize(row)));

    /// <summary>Waits for the events, and for one more epoch: by then their results are published and their timers have fired.</summary>
    private static async Task CatchUpAsync(StreamJob stream, int events)
    {
        for (long? readIn = null; ; await Task.Delay(100))
        {
            var status = await stream.GetStatusAsync();
            if (status.State != StreamState.Running)
                throw new InvalidOperationException($"The stream {stream.Name} has ended. {status.Problem}");

            readIn ??= status.Events >= events ? status.Epoch : null;
            if (status.Epoch > readIn)
                return;
        }
    }

    private static async Task ShowBestAsync(ClusterClient cluster)
    {
        for (var rank = 1; rank <= 3; rank++)
            Console.WriteLine($"{rank}. {(await cluster.Registers.Get<string>($"samples/best/{rank}").ReadAsync()).Value}");
    }

    private static Task DropAsync(ClusterClient cluster) => Task.WhenAll(
        cluster.Sql.ExecuteAsync($"DROP STREAM IF EXISTS sample_shop"), cluster.Sql.ExecuteAsync($"DROP STREAM IF EXISTS sample_buyers"));
}
