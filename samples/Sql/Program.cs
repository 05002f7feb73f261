// Queries a file with SQL from C#. Rows are mapped to records, and interpolated values are sent as parameters, never as SQL.
using Cluster;

await using var cluster = await ClusterClient.ConnectAsync();

var file = Path.Combine(Directory.CreateTempSubdirectory("sales-").FullName, "sales.csv");
await File.WriteAllLinesAsync(
    file,
    ["city,price,sold", "Oslo,120,2026-01-02", "Rome,310,2026-01-02", "Oslo,80,2026-01-03", "Rome,15,2026-01-05", "Bonn,44,2026-02-01"]);

var until = new DateOnly(2026, 1, 31);
foreach (var city in await cluster.Sql.QueryAsync<City>($"""
    SELECT city AS name, count(*) AS sales, sum(price) AS revenue
    FROM read_csv({file}) WHERE sold <= {until}
    GROUP BY city ORDER BY revenue DESC
    """))
{
    Console.WriteLine($"{city.Name,-6} {city.Sales,3} {city.Revenue,8:N2}");
}

Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);

internal sealed record City(string Name, long Sales, decimal Revenue);
