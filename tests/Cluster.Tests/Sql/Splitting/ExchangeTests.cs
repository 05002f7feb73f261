using Cluster.Silo.Sql.Parts;
using Cluster.Sql;
using Cluster.Tests.Sql.Inputs;
using DuckDB.NET.Data;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Tests which data a query's steps exchange, and that it arrives unchanged.</summary>
[Collection(nameof(ExchangingCluster))]
public sealed class ExchangeTests(ExchangingCluster cluster) : InputTests(cluster), IDisposable
{
    private const int Rows = 200_000;
    private const string Join = "SELECT count(*), sum(i.cents) FROM 'items.parquet' i JOIN 'orders.parquet' o ON i.order_id = o.id";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    internal static void Write(string path, string query)
    {
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = $"COPY ({query}) TO '{path}'";
        command.ExecuteNonQuery();
    }

    /// <summary>A key or an amount packs into two or three bytes. One more column would exceed each limit.</summary>
    [LongestTheory]
    [InlineData("SELECT buyer, sum(cents) FROM 'items.parquet' GROUP BY 1 ORDER BY 2, 1 LIMIT 3", "aggregates its rows", 0.3)]
    [InlineData("SELECT id, sum(cents) FROM 'items.parquet' GROUP BY 1 ORDER BY 2, 1 LIMIT 3", "gives the values", 5)]
    [InlineData("SELECT buyer, median(cents) FROM 'items.parquet' GROUP BY 1 ORDER BY 2, 1 LIMIT 3", "gives the values", 5)]
    [InlineData(Join, "the key that joins them", 7)]
    [InlineData(Join + " WHERE i.note < '8'", "the key that joins them", 4.2)]
    [InlineData(Join + " AND i.cents < 25000", "the key that joins them", 4.2)]
    [InlineData(Join + " WHERE o.id = 7", "items.parquet was divided", 0.2)]
    public async Task EachSilo_ReadsAndReceivesItsShare(string query, string how, double bytesPerRow)
    {
        var (plan, bytes) = await MeasureAsync(Fixture, query);

        Assert.Contains(how, plan.Reason, StringComparison.Ordinal);
        Assert.Equal(
            ["1 to 40,000", "40,001 to 80,000", "80,001 to 120,000", "120,001 to 160,000", "160,001 to 200,000"],
            plan.Parts.Select(part => part.Reads.Split("items.parquet, rows ")).Where(reads => reads.Length > 1).Select(reads => reads[1]));
        Assert.InRange(bytes.Max(), 1, bytesPerRow * Rows / Fixture.SiloCount);
    }

    [LongestTheory]
    [InlineData("BOOLEAN: true, false", "TINYINT: -128, 127", "UTINYINT: 0, 255", "SMALLINT: -32768, 32767", "USMALLINT: 1, 65535",
        "INTEGER: -2147483648, 2147483647", "UINTEGER: 1, 4294967295", "BIGINT: -9223372036854775808, 9223372036854775807",
        "UBIGINT: 1, 18446744073709551615", "UHUGEINT: 1, 340282366920938463463374607431768211455", "BIGINT: 255", "BIGINT: 256",
        "HUGEINT: -170141183460469231731687303715884105728, 170141183460469231731687303715884105727, -1", "BIGINT: 72057594037927935")]
    [InlineData("DOUBLE: 0, -0, nan, -inf, 4.9e-324", "FLOAT: 0, -0, nan, 1.1", "DECIMAL(4,1): -999.9, 999.9", "DECIMAL(5,0): -99999",
        "DECIMAL(9,9): -.999999999", "DECIMAL(10,0): 9999999999", "DECIMAL(18,2): -9999999999999999.99", "DECIMAL(19,2): -1",
        "DECIMAL(38,10): -9999999999999999999999999999.9999999999")]
    [InlineData("DATE: infinity, 5877641-06-25", "TIME: 24:00:00", "TIMESTAMP: -infinity, 0001-01-01 00:00:00.000001",
        "TIMESTAMP_NS: 2026-01-01 00:00:00.000000001", "TIMESTAMPTZ: 2026-01-01 00:00:00+05", "INTERVAL: 1 us, -1 month, 30 days",
        "UUID: ffffffff-0000-4000-8000-000000000001", "VARCHAR: \"\", é, twelve bytes, thirteen byte", @"BLOB: \x00, \xFF is not a text")]
    [InlineData("INTEGER[]: [1], []", "DECIMAL(4,1)[]: [0.5]", "JSON: 1", "DOUBLE: -1, 0", "FLOAT[2]: [0, nan]")]
    public async Task Values_ThatAreExchanged_StayTheSame(params string[] columns)
    {
        // Later rows have no NULL, so that blocks with and without NULLs meet in one vector.
        var values = columns.Select(column => column.Split(": "))
            .Select((column, i) => $"('[{column[1]}]'::{column[0]}[])[if(id < 8000, 1 + id % 6, 1)] AS c{i}");
        var shown = columns.Select((_, i) => $"(lag(c{i}) OVER w)::VARCHAR, lag(c{i}) OVER w = c{i}");

        var plan = await new SplitAndWhole(Fixture) { NeedsValues = true }.CompareAsync(
            $"SELECT id, hash({string.Join(", ", shown)}) FROM (SELECT id, {string.Join(", ", values)} FROM 'trips') "
            + "WINDOW w AS (PARTITION BY id % 101 ORDER BY id)");

        Assert.Contains("the silos share the partitions", plan.Reason, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData("SELECT carrier, median(id) FROM 'trips' WHERE id < 0 GROUP BY 1")]
    [InlineData("SELECT k, median(n), count(v), count(*) FROM (SELECT 'k' AS k, 1 AS n, NULL::INT AS v FROM 'trips') GROUP BY k")]
    [InlineData("SELECT id, md5(lag(repeat(origin, 99999)) OVER (PARTITION BY is_late ORDER BY id)) FROM 'trips' WHERE id % 999 = 0")]
    [InlineData("SELECT a.id, b.day FROM 'trips' a FULL JOIN 'trips/*.parquet' b ON a.carrier = b.origin WHERE a.id < 9 OR b.id < 9")]
    public async Task Rows_ThatAreNoneOrAlikeOrLong_AreExchanged(string query)
    {
        var plan = await new SplitAndWhole(Fixture).CompareAsync(query);

        Assert.Matches("gives the values|the key that joins them|the silos share", plan.Reason);
    }

    [LongTheory]
    [InlineData("zero", "tags")]
    [InlineData("{'sizes': [zero::FLOAT]}", "1")]
    public async Task NegativeZero_InOrBesideAList_KeepsItsSign(string value, string other)
    {
        var plan = await new SplitAndWhole(Fixture).CompareAsync($"SELECT id, v::VARCHAR FROM (SELECT id, {value} AS v, {other} AS o "
            + "FROM (SELECT *, if(id % 2 = 0, '0', '-0')::DOUBLE AS zero FROM 'trips') ORDER BY id)");

        Assert.Contains("-0 would lose its sign", plan.Reason, StringComparison.Ordinal);
    }

    [LongestFact]
    public Task RandomQueriesAndJoins_GiveTheAnswersOfOneDuckDb() =>
        RandomQueryTests.TryAsync(RandomQueryTests.IsFull ? 2000 : 60, leastSplit: 0.85, (seed, _) =>
        {
            var isOrdered = false;
            var query = seed % 2 == 0 ? RandomQuery.WriteJoin(seed) : RandomQuery.Write(seed, out isOrdered);
            return (query, new SplitAndWhole(Fixture).CompareAsync(query, isOrdered));
        });

    /// <summary>Returns how many bytes of rows each silo received.</summary>
    private async Task<(SqlPlan Plan, List<long> Bytes)> MeasureAsync(SplittingCluster silos, string query)
    {
        Write(_folder.File("orders.parquet"), $"SELECT range AS id, md5(id::VARCHAR) AS note FROM range({Rows / 2})");
        Write(_folder.File("items.parquet"), $"""
            SELECT range AS id, (hash(id) % {Rows / 2})::BIGINT AS order_id, hash(id // 2) % 1000 AS buyer,
                (hash(-id) % 50000)::INT AS cents, md5(id::VARCHAR) AS note FROM range({Rows})
            """);
        var fetchers = silos.Silos.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<RowsFetcher>()).ToList();
        var before = fetchers.ConvertAll(fetcher => fetcher.Bytes);
        var plan = await new SplitAndWhole(silos, _folder.Path).CompareAsync(query);
        return (plan, [.. fetchers.Zip(before, (fetcher, bytes) => fetcher.Bytes - bytes)]);
    }
}
