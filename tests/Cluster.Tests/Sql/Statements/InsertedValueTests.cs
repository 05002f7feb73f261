using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class InsertedValueTests(SqlCluster cluster)
{
    /// <summary>A column's type, a value that it takes, the text of the result, and a value that it refuses, with the reason.</summary>
    private static readonly (string Type, string Given, string Stored, string? Refused, string? Reason)[] Cases =
    [
        ("INT", "2.0", "2", "7 / 2", "its fraction"),
        ("INT NOT NULL", "'007'", "7", "'1.5'", "its fraction"),
        ("INT", "2.6::INT", "3", "'1e-1'", "its fraction"),
        ("INT", "true", "1", "'2.5'::JSON", "its fraction"),
        ("BIGINT", "'1.5e1'", "15", "'9007199254740993.1'", "its fraction"),
        ("DECIMAL(6,2)", "1.256", "1.26", null, null),
        ("DECIMAL(38,6)", "1 / 3", "0.333333", null, null),
        ("DOUBLE", "9007199254740994", "9007199254740994.0", "9007199254740993", "lose digits"),
        ("DOUBLE", "NULL", "NULL", "'-9007199254740993'", "lose digits"),
        ("FLOAT", "0.1", "0.1", "16777217", "lose digits"),
        ("BOOLEAN", "1", "true", "5", "5"),
        ("DATE", "TIMESTAMP '2026-01-02'", "2026-01-02", "TIMESTAMP '2026-01-02 03:04:05'", "its time of day"),
        ("DATE", "'2026-1-2 00:00:00'", "2026-01-02", "'2026-01-02T00:00:00-05:00'", "its time of day"),
        ("DATE", "'0015-01-24'", "0015-01-24", "'01/02/03'", "year of four digits"),
        ("TIMESTAMP", "'2026-01-31T23:30:00-05:00'", "2026-02-01 04:30:00", "'15-01-24 10:00'", "year of four digits"),
        ("TIME", "'10:00:00 PM'", "22:00:00", "'10:00:00+02'", "its offset"),
        ("TIME", "'12:30 am'", "00:30:00", "TIMESTAMP '2026-01-02 03:04:05'", "its date"),
        ("TIME", "NULL", "NULL", "TIMETZ '10:00:00+02'", "its offset"),
        ("INT[]", "[1.0, NULL]", "[1, NULL]", "[1.5]", "its fraction"),
        ("INT[]", "[]", "[]", "'[1.5]'", "its fraction"),
        ("TIMESTAMP[]", "['2026-01-31 23:30:00+01']", "['2026-01-31 22:30:00']", null, null),
        ("MAP(TEXT, INT)", "MAP {'a': 1.0}", "{a=1}", "MAP {'a': 1.5}", "its fraction"),
        ("STRUCT(a INT, b INT)", "(1, NULL)", "{'a': 1, 'b': NULL}", "(1, 2.5)", "its fraction"),
        ("STRUCT(a INT, b TEXT)", "{B: 'x', a: 1}", "{'a': 1, 'b': x}", "{a: 1, c: 'lost'}", "field"),
        ("STRUCT(a INT)[]", "NULL", "NULL", "[{a: 1, b: 2}]", "field"),
    ];

    [Theory]
    [InlineData("listed", "VALUES (", ")")]
    [InlineData("selected", "SELECT ", "")]
    public async Task Insert_KeepsEachValue_OrIsRefused(string table, string before, string after)
    {
        await cluster.ExecuteAsync($"CREATE TABLE {table}_values ({string.Join(", ", Cases.Select((item, i) => $"c{i} {item.Type}"))})");

        var inserted = await cluster.ExecuteAsync(Insert(Cases.Select(item => item.Given)));
        foreach (var (index, item) in Cases.Index().Where(one => one.Item.Refused is not null))
            await cluster.FailsAsync(Insert(Cases.Select((other, i) => i == index ? item.Refused! : other.Given)), item.Reason!);

        Assert.Empty(inserted.Warnings);
        Assert.Equal(
            string.Join(',', Cases.Select(item => item.Stored)),
            await cluster.RowsAsync($"SELECT COLUMNS(*)::VARCHAR FROM {table}_values"));

        string Insert(IEnumerable<string> values) => $"INSERT INTO {table}_values {before}{string.Join(", ", values)}{after}";
    }

    [Fact]
    public async Task Insert_OfParameters_KeepsTheirValues()
    {
        var time = new DateTimeOffset(2026, 1, 2, 3, 4, 5, 6, 7, TimeSpan.FromHours(2));
        int[] list = [1, 2];
        await cluster.ExecuteAsync(
            "CREATE TABLE bound (a INT, b DEC(6,2), c DATE, d DATE, e TIMESTAMP, f TIMESTAMPTZ, g INT[], h BOOL, i DOUBLE, j TIMESTAMP)");

        await cluster.Client.Sql.ExecuteAsync($"""
            INSERT INTO bound VALUES ({2.0}, {1.256m}, {time.Date}, {new DateOnly(2026, 1, 2)}, {time.DateTime}, {time}, {list},
                {true}, {0.1}, {time})
            """, Token);

        await Assert.ThrowsAsync<SqlFailedException>(() => cluster.Client.Sql.ExecuteAsync($"UPDATE bound SET c = {time.DateTime}", Token));
        await cluster.FailsAsync("UPDATE bound SET a = 7 / 2", "The column a is INTEGER, so the value 3.5 would lose its fraction.");
        Assert.Equal(
            "2,1.26,2026-01-02,2026-01-02,2026-01-02 03:04:05.006007,2026-01-02 01:04:05.006007+00,[1, 2],true,0.1,"
            + "2026-01-02 01:04:05.006007",
            await cluster.RowsAsync("SELECT COLUMNS(*)::VARCHAR FROM bound"));
    }

    [Fact]
    public async Task Insert_OfAFile_RoundsOnlyToADeclaredScale()
    {
        const string Text = "amount,qty,day,ts,t\n1.005,2.5,2026-01-31 23:30:00,2026-01-31T23:30:00-05:00,10:00:00 PM\n";
        const string Insert = "INSERT INTO pay BY NAME SELECT * REPLACE (#) FROM 'store://main/pay.csv'";
        await File.WriteAllTextAsync(Path.Combine(cluster.StoreFolder, "pay.csv"), Text, Token);
        await cluster.ExecuteAsync("CREATE TABLE pay (amount DECIMAL(10,2), qty INT, day DATE, ts TIMESTAMP, t TIME)");

        await cluster.FailsAsync(Casting("day::DATE AS day"), "its fraction");
        await cluster.FailsAsync(Casting("floor(qty) AS qty"), "its time of day");
        var inserted = await cluster.ExecuteAsync(Casting("day::DATE AS day, floor(qty) AS qty"));

        Assert.Empty(inserted.Warnings);
        Assert.Equal("1.01,2,2026-01-31,2026-02-01 04:30:00,22:00:00", await cluster.RowsAsync("SELECT COLUMNS(*)::VARCHAR FROM pay"));

        static string Casting(string casts) => Insert.Replace("#", casts, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Copy_OfARowOfNulls_WritesALineThatIsNotEmpty()
    {
        await cluster.ExecuteAsync("COPY (FROM (VALUES ('a', 1.5), (NULL, NULL), ('b', NULL)) t(s, n)) TO 'store://main/nulls.csv'");

        Assert.Equal(["s,n", "a,1.5", ",\"\"", "b,"], await File.ReadAllLinesAsync(Path.Combine(cluster.StoreFolder, "nulls.csv"), Token));
        await cluster.FailsAsync("COPY (SELECT NULL::TEXT AS a, NULL::TEXT AS b) TO 'store://main/nulls.csv'", "set NULLSTR");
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
}
