using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

/// <summary>Comparisons and casts keep the meaning that they were written with, or are refused.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class ComparedValueTests(SplittingCluster cluster)
{
    private const string Number = "compared with a number";
    private const string Year = "year of four digits";

    private const string Tables = """
        WITH a(code, id, price, day, seen, t) AS (VALUES
            ('007', 1, 1.01, DATE '2026-01-30', TIMESTAMP '2026-01-31 23:30:00', '10:00:00 PM'),
            ('7', 2, 2.50, DATE '2026-01-31', TIMESTAMP '2026-02-01 04:30:00', NULL)),
        s(code, id) AS (VALUES (7, 2))
        """;

    [Theory]
    [InlineData("FROM a WHERE code = 7", "The column code is text")]
    [InlineData("FROM a WHERE 3 + 4 <> trim(code)", Number)]
    [InlineData("FROM a WHERE code IN ('x', 7.0)", Number)]
    [InlineData("FROM a WHERE code NOT IN (SELECT code FROM s)", Number)]
    [InlineData("FROM a WHERE (id, code) IN (SELECT id, code FROM s)", Number)]
    [InlineData("FROM a WHERE (id, code) IN ((2, 7))", Number)]
    [InlineData("FROM a WHERE code = ANY ([7])", Number)]
    [InlineData("FROM a WHERE [code] = [7]", Number)]
    [InlineData("FROM a WHERE EXISTS (FROM s WHERE s.code IS NOT DISTINCT FROM a.code)", Number)]
    [InlineData("FROM a FULL JOIN s ON a.code = s.code", Number)]
    [InlineData("FROM a JOIN s USING (id, code) WHERE id = 2", Number)]
    [InlineData("FROM a NATURAL JOIN s", Number)]
    [InlineData("FROM a ASOF JOIN s USING (code, id)", Number)]
    [InlineData("SELECT CASE code WHEN 7 THEN 1 END FROM a", Number)]
    [InlineData("SELECT id = 1 FROM a GROUP BY id = 1 HAVING max(code) = 7", Number)]
    [InlineData("FROM query('FROM (VALUES (''007'')) t(code) WHERE code = 7')", Number)]
    [InlineData("FROM a WHERE id = '1.6'", "would lose its fraction")]
    [InlineData("FROM a WHERE id BETWEEN '1.4' AND 2", "would lose its fraction")]
    [InlineData("FROM a WHERE price IN ('1.005')", "would lose digits")]
    [InlineData("FROM a WHERE day < '2026-01-31 12:00'", "would lose its time of day")]
    [InlineData("FROM a WHERE seen = '2026-01-31T23:30:00-05:00'", "would lose its offset")]
    [InlineData("FROM a WHERE seen > '15-01-24'", Year)]
    [InlineData("SELECT '15-01-24'::DATE", Year)]
    [InlineData("SELECT TIMESTAMPTZ '01/02/03 10:00'", Year)]
    [InlineData("SELECT TIME '13:00 AM'", "is not a time")]
    public async Task Query_ThatWouldGetAnotherMeaning_IsRefused(string query, string reason) => Assert.Contains(
        reason, (await Assert.ThrowsAsync<SqlFailedException>(() => cluster.RowsAsync($"{Tables} {query}"))).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("SELECT id FROM a WHERE code = '7' AND id = '2.0' AND price = '2.5' AND code <> '1.6' AND code <> '15-01-24'", "2")]
    [InlineData("SELECT count(*) FROM a JOIN s ON a.code::INT = s.code", "2")]
    [InlineData("SELECT a.id FROM a JOIN s ON a.code = s.code::TEXT", "2")]
    [InlineData("SELECT count(*) FROM a WHERE day BETWEEN '2026-01-30 00:00:00' AND '2026-01-31 23:59:59'", "2")]
    [InlineData("SELECT id FROM a WHERE seen = TIMESTAMPTZ '2026-01-31T23:30:00-05:00' AND seen > '2026-02-01T00:00:00+00:00'", "2")]
    [InlineData("SELECT t::TIME::TEXT FROM a ORDER BY id", "22:00:00; NULL")]
    [InlineData("SELECT ['10:00:00 PM', '12 a.m.', '12:05pm', '9:00', '24:00:00', '1:02:03.5', NULL]::TIME[]::TEXT",
        "['22:00:00', '00:00:00', '12:05:00', '09:00:00', '24:00:00', '01:02:03.5', NULL]")]
    [InlineData("SELECT TIME '10:00:00 PM' = '22:00', TRY_CAST('noon' AS TIME), TIME '2026-01-31 10:00:00'::TEXT", "True,NULL,10:00:00")]
    public async Task Query_WithAClearMeaning_IsAnswered(string query, string rows) =>
        Assert.Equal(rows, await cluster.RowsAsync($"{Tables} {query}"));

    [Fact]
    public async Task Parameter_CountsAsALiteral()
    {
        Assert.Equal([1], await CountAsync("code", "7"));
        Assert.Equal([1], await CountAsync("id", "2"));
        await Assert.ThrowsAsync<SqlFailedException>(() => CountAsync("code", 7));
        await Assert.ThrowsAsync<SqlFailedException>(() => CountAsync("id", "1.6"));

        Task<IReadOnlyList<int>> CountAsync(string column, object value) => cluster.Client.Sql.QueryAsync<int>(
            SqlQuery.FromText(
                $"{Tables} SELECT count(*) FROM a WHERE id + $one = 1 + id AND {column} = $value",
                new Dictionary<string, object?> { ["one"] = 1, ["value"] = value }),
            Token);
    }

    [Fact]
    public async Task TextOfAFileOrTable_IsNotComparedWithANumber_UnlessItHasNoValue()
    {
        var (codes, seven, none) = (Write("codes", "code\n007\n7\n"), Write("seven", "code\n7\n"), Write("none", "code,id\n"));
        await cluster.ExecuteAsync($"CREATE TABLE accounts AS FROM {codes}");

        await cluster.FailsAsync("DELETE FROM accounts WHERE code = 7", Number);
        await cluster.FailsAsync("UPDATE accounts SET code = '8' WHERE code IN (7)", Number);
        await cluster.FailsAsync($"CREATE TABLE paired AS SELECT a.code FROM {codes} a JOIN {seven} s ON a.code = s.code", Number);

        Assert.Equal("0", await cluster.RowsAsync($"SELECT count(*) FROM {none} WHERE id = 7"));
        Assert.Equal(1, (await cluster.ExecuteAsync("DELETE FROM accounts WHERE code = '7'")).Rows);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(cluster.StoreFolder, $"compared-{name}.csv");
        File.WriteAllText(path, text);
        return $"'{path}'";
    }
}
