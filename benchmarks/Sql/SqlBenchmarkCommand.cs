using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.Sql;
using Cluster.TestKit.Silos;
using DuckDB.NET.Data;

namespace Cluster.Benchmarks.Sql;

/// <summary>Compares queries over files of increasing size on one silo, across several silos, and in DuckDB.NET in this process.</summary>
internal static class SqlBenchmarkCommand
{
    private const int SmallRows = 15_000;

    /// <summary>A delay that lets newly started silos finish JIT compilation.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Queries with placeholders for the tables. Their numeric results are integers, so the order of summation does not matter.
    /// </summary>
    private static readonly (string Name, string Query)[] Queries =
    [
        ("by city, top 10",
            "SELECT city, count(*) AS sales, sum(cents) AS total FROM {0} GROUP BY city ORDER BY total DESC, city LIMIT 10"),
        ("join, by category",
            "SELECT category, count(*) AS sales, sum(cents) AS total FROM {0} JOIN {1} USING (product) GROUP BY "
            + "category ORDER BY category"),
        ("top 20 rows", "SELECT id, city, cents FROM {0} ORDER BY cents DESC, id LIMIT 20"),
        ("by a million users",
            "SELECT count(*), max(sales), max(total) FROM (SELECT id % 1000003 AS buyer, count(*) AS sales, sum(cents) AS total "
            + "FROM {0} GROUP BY buyer)"),
        ("median by city", "SELECT city, median(cents)::BIGINT AS middle FROM {0} GROUP BY city ORDER BY middle DESC, city LIMIT 10"),
    ];

    public static Command Create()
    {
        var rows = new Option<double[]>("--rows")
        {
            Description = "Rows of the table, in millions; several for several tables.",
            DefaultValueFactory = _ => [10],
            AllowMultipleArgumentsPerToken = true,
        };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var silos = new Option<int>("--silos") { Description = "Silo processes.", DefaultValueFactory = _ => 2 };
        var formats = new Option<string[]>("--formats")
        {
            Description = "parquet, csv or both.",
            DefaultValueFactory = _ => ["parquet", "csv"],
            AllowMultipleArgumentsPerToken = true,
        };
        var only = new Option<string>("--only")
        {
            Description = "Only the queries with this in their names, such as join.",
            DefaultValueFactory = _ => "",
        };
        var warmUp = new Option<double>("--warm-up")
        {
            Description = "Seconds of small queries after the first answer, in which the silos' code is optimised.",
            DefaultValueFactory = _ => 30,
        };
        var command = new Command("sql", "Queries over Parquet and CSV files: silo processes beside DuckDB.NET in this process.")
        {
            rows, runs, silos, formats, only, warmUp,
        };
        command.SetAction((arguments, cancellationToken) =>
            RunAsync(
                arguments.GetValue(rows)!, arguments.GetValue(runs), arguments.GetValue(silos), arguments.GetValue(formats)!,
                arguments.GetValue(only)!, TimeSpan.FromSeconds(arguments.GetValue(warmUp)), cancellationToken));
        return command;
    }

    private static async Task RunAsync(
        double[] sizes, int runs, int siloCount, string[] formats, string only, TimeSpan warmUp, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        try
        {
            // By default, silos on the same machine do not distribute a query.
            await using var whole = await SiloProcesses.StartAsync(NodeAssembly.Path, siloCount, cancellationToken);
            await using var sharing = await SiloProcesses.StartAsync(
                NodeAssembly.Path, siloCount, cancellationToken, new Dictionary<string, string> { ["Cluster__Sql__SplitBytes"] = "0" });
            var (one, all) = (await whole.ConnectAsync(cancellationToken), await sharing.ConnectAsync(cancellationToken));
            await WriteAsync(folder.FullName, SmallRows, ["parquet"], cancellationToken);
            var small = Queries.Select(query => Text(query.Query, folder.FullName, "parquet")).ToList();
            await Task.Delay(Settling, cancellationToken);
            await FirstAnswersAsync(one, small[0], cancellationToken);
            for (var (began, next) = (Stopwatch.GetTimestamp(), 0); Stopwatch.GetElapsedTime(began) < warmUp; next++)
            {
                await Task.WhenAll(new[] { one, all }.Select(
                    cluster => cluster.Sql.QueryAsync(SqlQuery.FromText(small[next % small.Count]), cancellationToken)));
            }

            foreach (var millions in sizes)
            {
                await WriteAsync(folder.FullName, (long)(millions * 1e6), formats, cancellationToken);
                foreach (var format in formats)
                {
                    var file = Path.Combine(folder.FullName, $"sales.{format}");
                    foreach (var (name, query) in Queries.Where(query => query.Name.Contains(only, StringComparison.Ordinal)))
                    {
                        var text = Text(query, folder.FullName, format);
                        var shared = new ClusterSqlContender(all, text, "Cluster, shared");
                        using var peer = new DuckDbSqlContender(text);
                        await Comparison.RunAsync(
                            $"{name}, {new FileInfo(file).Length / 1e6:F0} MB{(format == "csv" ? " of CSV" : "")}",
                            [new ClusterSqlContender(one, text, "Cluster"), shared, peer],
                            runs,
                            cancellationToken);
                        Console.WriteLine(shared.Plan);
                    }
                }
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static string Text(string query, string folder, string format) =>
        string.Format(CultureInfo.InvariantCulture, query, $"'{Path.Combine(folder, $"sales.{format}")}'",
            $"'{Path.Combine(folder, "products.parquet")}'");

    /// <summary>Measures each contender's cold query. A process has only one, so there is a single run.</summary>
    private static async Task FirstAnswersAsync(ClusterClient cluster, string query, CancellationToken cancellationToken)
    {
        using var peer = new DuckDbSqlContender(query);
        foreach (var contender in new IContender[] { peer, new ClusterSqlContender(cluster, query, "Cluster") })
        {
            var began = Stopwatch.GetTimestamp();
            await contender.RunAsync(cancellationToken);
            Figures.Add("first answer", contender.Name, ("cold", "s", [Stopwatch.GetElapsedTime(began).TotalSeconds]));
        }
    }

    private static async Task WriteAsync(string folder, long rows, string[] formats, CancellationToken cancellationToken)
    {
        await using var connection = new DuckDBConnection("DataSource=:memory:");
        await connection.OpenAsync(cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = string.Create(CultureInfo.InvariantCulture, $"""
            COPY (SELECT range AS id, 'City ' || hash(range, 1) % 5000 AS city, (hash(range, 2) % 200000)::INT AS product,
                (hash(range, 3) % 100000000)::INT AS cents,
                DATE '2026-01-01' + (range * 365 // {rows})::INT AS day FROM range({rows})) TO '{folder}/sales.parquet';
            {(formats.Contains("csv") ? $"COPY (FROM '{folder}/sales.parquet') TO '{folder}/sales.csv';" : "")}
            COPY (SELECT range AS product, 'Category ' || range % 50 AS category FROM range(200000)) TO '{folder}/products.parquet';
            """);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
