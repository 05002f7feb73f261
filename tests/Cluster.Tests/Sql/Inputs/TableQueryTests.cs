using Cluster.Silo.Tables;
using Cluster.Tests.Sql.Splitting;

namespace Cluster.Tests.Sql.Inputs;

/// <summary>In the queries, @ is a table of four files with ten consecutive IDs each.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class TableQueryTests(SplittingCluster cluster) : InputTests(cluster)
{
    private const string Rows = """
        SELECT id, ['a', 'NULL', 'it''s', NULL][id // 10 + 1] AS p, DATE '2026-01-01' + id::INTEGER AS day, id::VARCHAR AS name,
            (id / 4)::DECIMAL(9, 2) AS price, nullif(id, 5) AS file_index, 39 - id AS file_row_number FROM range(40) r(id)
        """;

    private static Task<string>? _shared;

    [LongestTheory]
    [InlineData("FROM @", 0)]
    [InlineData("FROM @ WHERE p = 'NULL'", 3)]
    [InlineData("FROM @ WHERE p IS NULL", 3)]
    [InlineData("FROM @ WHERE p <> 'a'", 2)]
    [InlineData("FROM @ WHERE file_index IS NULL", 3)]
    [InlineData("FROM @ t WHERE 10 >= T.ID AND random() < 2", 2)]
    [InlineData("FROM @ WHERE id < 10 OR id > 29", 2)]
    [InlineData("FROM @ WHERE id IN (9, 30)", 2)]
    [InlineData("FROM @ WHERE id = CAST('15' AS SMALLINT)", 3)]
    [InlineData("FROM @ WHERE id > 99", 4)]
    [InlineData("FROM @ WHERE price > 8.5", 3)]
    [InlineData("FROM @ WHERE day BETWEEN '2026-01-10' AND '2026-01-11'", 2)]
    [InlineData("FROM @ WHERE day < DATE '2026-01-11'", 3)]
    [InlineData("FROM @ LEFT JOIN range(5) ON id = range WHERE id < 9", 3)]
    [InlineData("FROM @ WHERE id = 1 UNION ALL FROM @ WHERE id = 39", 2)]
    [InlineData("WITH @ AS (SELECT id + 30 AS id FROM @ WHERE id < 9) FROM @ WHERE id > 35", 3)]
    [InlineData("FROM @ WHERE id = 1 OR length(p) = 4", 0)]
    [InlineData("FROM @ WHERE NOT (id < 10 AND p = 'a')", 0)]
    [InlineData("FROM @ WHERE name::INT = 15", 0)]
    [InlineData("FROM @ WHERE id < 10.4", 0)]
    [InlineData("FROM @ WHERE p = 'A' COLLATE NOCASE", 0)]
    [InlineData("FROM @ WHERE day < TIMESTAMP '2026-01-11 01:00:00'", 0)]
    [InlineData("FROM @ t(price, b, c, d, id) WHERE id < 9", 0)]
    [InlineData("FROM range(50) LEFT JOIN @ ON id = range WHERE id IS NULL", 0)]
    [InlineData("FROM range(50) ASOF JOIN @ ON range >= id WHERE id < 10", 0)]
    [InlineData("FROM range(40) POSITIONAL JOIN @ WHERE id > 35", 0)]
    [InlineData("FROM @ a, range(2) b(id) WHERE b.id = 1", 0)]
    [InlineData("FROM (FROM @ ORDER BY id LIMIT 12) WHERE id > 10", 0)]
    [InlineData("SELECT (SELECT count(*) FROM @) AS n FROM @ WHERE id = 1", 0)]
    [InlineData("SELECT t.id FROM range(3) a(id) JOIN range(3) b(id) USING (id) JOIN @ t ON t.id = a.id + 30 WHERE id = 1", 0)]
    [InlineData("SELECT t.id FROM @ t, range(3) a(id) NATURAL JOIN range(3) b(id) WHERE id = 1", 0)]
    [InlineData("WITH RECURSIVE @ AS (SELECT id FROM @ WHERE id = 1 UNION SELECT id + 1 FROM @ WHERE id < 15) FROM @", 3)]
    public async Task Filter_SkipsOnlyFilesThatCannotMatter(string text, int skipped)
    {
        var plan = await new SplitAndWhole(Fixture, Fixture.StoreFolder).CompareAsync(await NamedAsync(text));

        Assert.Contains($"Skipped {skipped} of 4 files", plan.Reason, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Parameters_SkipFiles_AndChooseTheVersion()
    {
        var table = await AskAsync(
            await NamedAsync("SELECT @.id FROM @ AT (VERSION => $v) WHERE id IN $ids AND day > $day"),
            ("v", 3), ("ids", new List<int> { 1, 25, 35 }), ("day", new DateOnly(2026, 1, 12)));

        Assert.Equal([[25L]], table.Rows);
        Assert.Contains("Skipped 2 of 3 files", table.Plan!.Reason, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task SplitQuery_FetchesEachFileOnce_AndDescribeFetchesNone()
    {
        var name = await new TestTable(Fixture).CreateAsync(Rows, "id // 10", "p");
        var before = FetchedBytes;
        Assert.Equal(7, (await AskAsync($"DESCRIBE {name}")).Rows.Count);
        Assert.Equal(before, FetchedBytes);

        var table = await AskAsync($"SELECT count(p) FROM {name}");

        Assert.Equal((30L, true), (table.Rows[0][0], table.Plan!.IsSplit));
        Assert.Equal(new DirectoryInfo($"{Fixture.StoreFolder}/delta/{name}").GetFiles().Sum(file => file.Length), FetchedBytes - before);
    }

    [LongTheory]
    [InlineData("FROM @ AT (VERSION => 0)", 0)]
    [InlineData("FROM @ a AT (VERSION => 1), @ AS b at(version=>2), public.@", 8000)]
    [InlineData("FROM @_outer WHERE @_outer.id > 15", 4)]
    [InlineData("WITH @ AS (SELECT 1 AS id), @_inner AS (SELECT 1 AS id) FROM @_outer", 10)]
    [InlineData("WITH @_inner AS (FROM @_inner LIMIT 3) FROM @_inner", 3)]
    [InlineData("TABLE @_inner", 20)]
    [InlineData("DESCRIBE @_inner", 7)]
    [InlineData("SUMMARIZE main.@", 7)]
    [InlineData("EXPLAIN FROM @_outer", 1)]
    [InlineData("FROM @_files a, @_files b", 4)]
    [InlineData("FROM @ WHERE id = 1 UNION ALL FROM temp.@", 41)]
    [InlineData("WITH pg_class AS (SELECT 'information_schema.tables') FROM pg_class", 1)]
    public async Task VersionsAndViews_GiveTheirRows(string text, int rows) =>
        Assert.Equal(rows, (await AskAsync(await NamedAsync(text))).Rows.Count);

    [LongFact]
    public async Task View_OverOneFile_IsSplitByRows()
    {
        var table = await AskAsync(await NamedAsync("SELECT count(*), max(id) FROM @_first"));

        Assert.Equal([10L, 9L], table.Rows[0]);
        Assert.EndsWith("1.parquet, rows 6 to 10", table.Plan!.Parts[^1].Reads, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData("FROM @_a", "(@_a -> @_b -> @_a)")]
    [InlineData("FROM @ AT (VERSION => 9)", "version 9")]
    [InlineData("FROM @ AT (VERSION => 1 + 1)", "AT takes only")]
    [InlineData("FROM @_inner AT (VERSION => 1)", "only tables have versions")]
    [InlineData("FROM @ a, query_table('@') b WHERE a.id = 1", "cannot call query_table")]
    [InlineData("WITH dropped AS (SELECT 1) FROM @_orphan", "which WITH also defines")]
    [InlineData("FROM (SELECT 1 AS gone), @_stale", "The view @_stale cannot be read")]
    [InlineData("FROM @_outer\nWHERE nope", "LINE 2: WHERE nope\n              ^")]
    [InlineData("FROM @_lost", "The view @_lost cannot be read")]
    [InlineData("SELECT count(*) FROM (SHOW TABLES)", "Run SHOW TABLES by itself")]
    [InlineData("SHOW TABLES FROM main", "Run SHOW TABLES by itself")]
    [InlineData("SHOW ALL", "Run SHOW TABLES by itself")]
    [InlineData("FROM Information_Schema.\"columns\"", "Information_Schema.columns would omit")]
    [InlineData("FROM pg_catalog.pg_tables", "pg_tables would omit")]
    [InlineData("FROM duckdb_views()", "duckdb_views() would omit")]
    [InlineData("FROM query('FROM sqlite_master')", "sqlite_master would omit")]
    public async Task Query_ThatCannotBeAnswered_SaysWhy(string text, string expected) =>
        await FailsAsync(await NamedAsync(text), await NamedAsync(expected));

    private async Task<string> NamedAsync(string text) => text.Replace("@", await (_shared ??= CreateAsync()), StringComparison.Ordinal);

    private async Task<string> CreateAsync()
    {
        var t = await new TestTable(Fixture).CreateAsync(Rows, "id // 10", "p");
        (string Name, string Sql)[] views =
        [
            ("inner", $"FROM {t} WHERE id < 20 -- a comment"), ("outer", $"SELECT id FROM {t}_inner WHERE id >= 10"),
            ("first", $"FROM {t} WHERE p = 'a'"), ("files", "FROM '0.parquet', 'store://data/airports.csv' LIMIT 2"),
            ("a", $"FROM {t}_b"), ("b", $"FROM {t}_a"), ("orphan", "FROM dropped"), ("stale", $"SELECT gone FROM {t}"),
            ("lost", "FROM 'airports.csv'"),
        ];
        foreach (var (name, sql) in views)
        {
            var view = new CatalogEntry($"{t}_{name}", null, sql, false) { ViewFolder = Path.Combine(QueryFiles.Folder, "trips") };
            await Services<TableCatalog>()[0].CreateViewAsync(view, replace: false, view.Name, Token);
        }

        return t;
    }
}
