// The bus routes of an invented town: its hubs, its separate networks, and trips from the harbor. Run it from the repository's root.
using Cluster;
using Cluster.Graphs;

await using var cluster = await ClusterClient.ConnectAsync();
var routes = Path.GetFullPath("samples/Graphs/routes.csv");

await using var times = await cluster.Graphs.ReadAsync(routes, new() { Weight = "minutes", Undirected = true });
await PrintAsync("PageRank", times.PageRank());
await PrintAsync("Stops in each network", times.ConnectedComponents());
await PrintAsync("Triangles", times.Triangles());
await PrintAsync("Minutes from the harbor", times.ShortestPaths("Harbor"));

// An algorithm of your own: a group fits along a route if it fits into the route's smallest bus.
await using var seats = await cluster.Graphs.ReadAsync(routes, new() { Weight = "seats", Undirected = true });
await PrintAsync("The largest group that can travel together from the harbor", seats.Pregel(
    start: stop => stop.Id == "Harbor" ? double.PositiveInfinity : 0,
    send: edge => Math.Min(edge.FromValue, edge.Weight),
    combine: Combine.Max,
    update: (value, message) => Math.Max(value, message),
    mostRounds: 100,
    onlyChanged: true));

static async Task PrintAsync<T>(string title, GraphQuery<T> query)
    where T : struct
{
    Console.WriteLine(title);
    foreach (var (stop, value) in await query.TopAsync(6))
        Console.WriteLine($"  {stop,-12}{value:0.###}");
}
