using System.Globalization;
using Cluster.Benchmarks.Measuring;
using Cluster.Sql;
using DuckDB.NET.Data;

namespace Cluster.Benchmarks.Lake;

/// <summary>A contender whose work runs in the given processes.</summary>
internal sealed record LakeContender(string Name, IReadOnlyList<int> Processes, Func<CancellationToken, Task<string>> Run) : IContender
{
    public Task<string> RunAsync(CancellationToken cancellationToken) => Run(cancellationToken);
}

/// <summary>The inputs and statements that the benchmarks of stores and tables share.</summary>
internal static class LakeWork
{
    public const string SalesColumns = "id BIGINT, city STRING, product BIGINT, cents BIGINT, day DATE, month BIGINT";
    public const string CountByMonth = "SELECT month, count(*) FROM sales GROUP BY month ORDER BY month";

    private const int BytesPerSale = 46;

    /// <summary>Writes sales in the format of the file's extension. <paramref name="bytes"/> is their approximate size as CSV.</summary>
    public static void WriteSales(string file, long bytes) => Execute($"""
        COPY (SELECT range AS id, 'City ' || hash(range, 1) % 5000 AS city, (hash(range, 2) % 200000)::INT AS product,
            (hash(range, 3) % 100000000)::INT AS cents, DATE '2026-01-01' + (hash(range, 4) % 365)::INT AS day, month(day) AS month
            FROM range({bytes / BytesPerSale})) TO '{file}'
        """);

    public static void Execute(string statements)
    {
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = statements;
        command.ExecuteNonQuery();
    }

    public static async Task<string> LoadAsync(ClusterClient cluster, string csv, CancellationToken cancellationToken)
    {
        await cluster.Sql.ExecuteAsync(
            SqlQuery.FromText($"CREATE OR REPLACE TABLE sales PARTITIONED BY (month) AS FROM '{csv}'"), cancellationToken);
        return await QueryAsync(cluster, CountByMonth, cancellationToken);
    }

    public static async Task<string> QueryAsync(ClusterClient cluster, string query, CancellationToken cancellationToken) =>
        Digest((await cluster.Sql.QueryAsync(SqlQuery.FromText(query), cancellationToken)).Rows);

    /// <summary>The number of rows, and the sum of their numbers to five digits. Engines round quotients differently.</summary>
    public static string Digest(IReadOnlyCollection<IEnumerable<object?>> rows)
    {
        var culture = CultureInfo.InvariantCulture;
        var sum = rows.SelectMany(row => row).Sum(cell => double.TryParse(Convert.ToString(cell, culture), culture, out var n) ? n : 0);
        return string.Create(culture, $"{rows.Count}:{sum:G5} ");
    }
}
