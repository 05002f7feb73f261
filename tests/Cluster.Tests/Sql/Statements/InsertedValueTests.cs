using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class InsertedValueTests(SqlCluster cluster)
{
    private static readonly (string Type, string Kept, string Changed)[] Cases =
    [
        ("INT", "2.0", "1.5"),
        ("INT NOT NULL", "'007'", "'1.5'"),
        ("INT", "NULL", "0.1::DOUBLE"),
        ("DECIMAL(6,2)", "1.250", "1.256"),
        ("DECIMAL(38,6)", "19.99::DOUBLE", "1 / 3"),
        ("DECIMAL(38,2)", "'1234567890123456789.10'", "'1234567890123456789.101'"),
        ("FLOAT", "0.1", "16777217"),
        ("BOOLEAN", "1", "5"),
        ("DATE", "TIMESTAMP '2026-01-02'", "TIMESTAMP '2026-01-02 03:04:05'"),
        ("DATE", "'2026-1-2'", "'2026-01-02 03:04:05'"),
        ("TIMESTAMP", "'2026-01-02T03:04:05Z'", "'2026-01-02 03:04:05+02'"),
        ("INT[]", "[1.0, NULL]", "[1.5]"),
        ("INT[]", "[]", "'[1.5]'"),
        ("MAP(TEXT, INT)", "MAP {'a, b': 1.0}", "MAP {'a': 1.5}"),
        ("STRUCT(a INT, b INT)", "(1, NULL)", "(1, 2.5)"),
        ("STRUCT(a INT, b TEXT)", "{b: 'it''s', a: 1}", "{a: 1, c: 'lost'}"),
    ];

    [Theory]
    [InlineData("listed", "VALUES (", ")")]
    [InlineData("selected", "SELECT ", "")]
    public async Task Insert_WarnsOfExactlyTheColumnsWhoseValuesChange(string table, string before, string after)
    {
        await cluster.ExecuteAsync($"CREATE TABLE {table}_values ({string.Join(", ", Cases.Select((item, i) => $"c{i} {item.Type}"))})");

        Assert.Empty(await WarnedAsync(Cases.Select(item => item.Kept)));
        Assert.Equal(Cases.Select((_, i) => $"c{i}"), await WarnedAsync(Cases.Select(item => item.Changed)));
        Assert.Equal("7,1.25; 2,1.26", await cluster.RowsAsync($"SELECT c1, c3 FROM {table}_values ORDER BY c3"));

        async Task<string[]> WarnedAsync(IEnumerable<string> values) =>
            Warned(await cluster.ExecuteAsync($"INSERT INTO {table}_values {before}{string.Join(", ", values)}{after}"));
    }

    [Fact]
    public async Task Insert_OfParameters_KeepsTheirValuesOrWarns()
    {
        var time = new DateTimeOffset(2026, 1, 2, 3, 4, 5, 6, 7, TimeSpan.FromHours(2));
        int[] list = [1, 2];
        await cluster.ExecuteAsync(
            "CREATE TABLE bound (a INT, b DEC(6,2), c DATE, d DATE, e TIMESTAMP, f TIMESTAMPTZ, g INT[], h BOOL, i DOUBLE, j TIMESTAMP)");

        var inserted = await cluster.Client.Sql.ExecuteAsync($"""
            INSERT INTO bound VALUES ({1.6}, {1.256m}, {time.DateTime}, {new DateOnly(2026, 1, 2)}, {time.DateTime}, {time}, {list},
                {true}, {0.1}, {time})
            """, Token);

        Assert.Equal(["a", "b", "c"], Warned(inserted));
        Assert.Equal(
            "2,1.26,2026-01-02,2026-01-02,2026-01-02 03:04:05.006007,2026-01-02 01:04:05.006007+00,[1, 2],true,0.1,"
            + "2026-01-02 01:04:05.006007",
            await cluster.RowsAsync("SELECT COLUMNS(*)::VARCHAR FROM bound"));
    }

    [Fact]
    public async Task Insert_AfterAWithClause_Writes()
    {
        await cluster.ExecuteAsync("CREATE TABLE after_with (v TEXT)");
        string[] statements =
        [
            "WITH s AS (SELECT 'a') INSERT INTO after_with FROM s",
            "with s(v) as materialized (select 'b'), u as (from s) -- )\ninsert into after_with by name with w as (from u) from w;",
            "WITH s AS (SELECT 2) INSERT INTO after_with (v) VALUES ('007'), (1), ((FROM s))",
        ];

        foreach (var statement in statements)
        {
            Assert.True(SqlQuery.FromText(statement).Writes);
            Assert.Equal("INSERT", (await cluster.ExecuteAsync(statement)).Command);
        }

        Assert.Equal("007; 1; 2; a; b", await cluster.RowsAsync("WITH insert AS (FROM after_with) FROM insert ORDER BY v"));
        await cluster.FailsAsync("WITH s AS (SELECT 1) DROP TABLE after_with", "or MERGE after WITH");
    }

    private static string[] Warned(SqlStatementResult result) => [.. result.Warnings.Select(warning => warning.Split(' ')[2])];
}
