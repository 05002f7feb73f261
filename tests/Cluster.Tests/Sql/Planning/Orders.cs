using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Tests.Sql.Planning;

/// <summary>A DuckDB with random orders and a file of shops. It gives reference results by running stream queries in batch.</summary>
internal sealed partial class Orders : IDisposable
{
    public const int Count = 240;

    private readonly DuckDBConnection _database = new("DataSource=:memory:");

    public Orders()
    {
        _database.Open();
        Folder.Write("shops.csv", "name,region,floor\na,north,1\nb,north,2\nb,south,3\nc,,4\nz,west,5\n");

        // An order is at most 20 seconds out of order. Weights are quarters, so that their sums are exact.
        Run($$"""
            SET threads = 1; SET TimeZone = 'UTC'; SET file_search_path = {{SqlText.Quoted(Folder.Path)}};
            CREATE MACRO draw(id, salt, n) AS (md5_number(id || ' ' || salt) % n::UHUGEINT)::BIGINT;
            CREATE TABLE orders AS SELECT id,
                ['a', 'b', 'c', 'it''s', '', NULL][1 + draw(id, 1, 6)] AS shop, 'u' || draw(id, 2, 30) AS user,
                nullif(draw(id, 3, 12) - 3, 5)::INTEGER AS items, (nullif(draw(id, 4, 40), 7) * 1.37)::DECIMAL(9, 2) AS price,
                draw(id, 5, 99) / 4 AS weight, 9000000000000000000 + draw(id, 6, 50) AS big,
                [true, false, NULL][1 + draw(id, 7, 3)] AS paid,
                range(draw(id, 8, 3)) AS tags, TIMESTAMP '2024-03-01' + to_seconds(2 * id - draw(id, 9, 20)) AS ts
            FROM range({{Count}}) AS ids(id)
            """);
        Columns = Describe("orders");
    }

    public TemporaryFolder Folder { get; } = new();

    public IReadOnlyList<ResultColumn> Columns { get; }

    /// <summary>Converts a stream query to a batch query over the first orders. Unlike the planner, it joins with all windows.</summary>
    public static string Batch(string query, int rows = Count) => WindowCall().Replace(query, call =>
    {
        var spans = call.Groups["span"].Captures.Select(span => $"INTERVAL ({span}) SECOND").Append("INTERVAL 0 SECOND").ToList();
        var sizeAt = call.Groups[1].Value == "hop" ? 1 : 0;
        return $"""
            (SELECT * FROM follow() JOIN (
                SELECT range AS window_start, range + {spans[sizeAt]} AS window_end
                FROM range(TIMESTAMP '2024-02-29 23:50' + {spans[sizeAt + 1]}, TIMESTAMP '2024-03-01 00:20', {spans[0]}))
            ON ts >= window_start AND ts < window_end)
            """;
    }).Replace("follow()", $"(FROM orders WHERE id < {rows})", StringComparison.Ordinal);

    public static string AsText(string query) => $"SELECT COLUMNS(*)::VARCHAR FROM ({query})";

    /// <summary>A row for comparison. Only numbers with long fractions are rounded: an average may differ in its last digit.</summary>
    public static string Line(IEnumerable<object?> cells) => string.Join(" | ", cells.Select(cell => cell is not string text ? "NULL"
        : LongFraction().IsMatch(text) ? double.Parse(text, CultureInfo.InvariantCulture).ToString("G12", CultureInfo.InvariantCulture)
        : text));

    public List<string> Lines(string query) => [.. Run(AsText(query)).Select(Line).Order(StringComparer.Ordinal)];

    public List<ResultColumn> Describe(string query) =>
        [.. Run($"DESCRIBE {query}").Select(row => new ResultColumn((string)row[0], (string)row[1]))];

    public long Number(string query) => (long)Run($"SELECT coalesce(({query}), 0)::BIGINT")[0][0];

    public List<object[]> Run(string statements)
    {
        using var command = _database.CreateCommand();
        command.CommandText = statements;
        using var reader = command.ExecuteReader();
        var rows = new List<object[]>();
        while (reader.Read())
        {
            rows.Add(new object[reader.FieldCount]);
            reader.GetValues(rows[^1]);
        }

        return rows;
    }

    public void Dispose()
    {
        _database.Dispose();
        Folder.Dispose();
    }

    [GeneratedRegex(@"(tumble|hop)\(follow\(\), ts(, INTERVAL '?(?<span>-?\d+)'? SECOND)+[^)]*\)")]
    private static partial Regex WindowCall();

    [GeneratedRegex(@"^-?\d+\.\d{10,}(e.\d+)?$")]
    private static partial Regex LongFraction();
}
