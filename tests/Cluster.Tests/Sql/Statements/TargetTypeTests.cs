using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class WholeTargetTypeTests(SqlCluster cluster) : TargetTypeTests(cluster);

[Collection(nameof(SplittingCluster))]
public sealed class SplitTargetTypeTests(SplittingCluster cluster) : TargetTypeTests(cluster);

/// <summary>Files are parsed with the types of the target columns. In a statement, @ is the file's path.</summary>
public abstract class TargetTypeTests(SqlCluster cluster)
{
    private const string Names = "id,version,country,grade,sku,share,seen,amount";
    private const string First = "1,1.10,NA,T,1E5,5%,2026-01-06T10:00:00+02:00,12345678901234.5678";
    private const string Second = "2,2.50,47,F,2E3,10%,2026-01-06T11:00:00+02:00,0.1000";
    private const string Both = $"{First}; {Second}";
    private const string Day = $"{Names}\n{First}\n{Second}\n";
    private const string Pairs = "id,v,w,same,day\n1,1.10,1.1,1.10,15.01.2026\n2,3.5,2.5,3.5,02.02.2026\n";
    private const string Columns = "id INT, version TEXT, country TEXT, grade TEXT, sku TEXT, share TEXT, seen TEXT, amount DECIMAL(20,4)";

    private readonly string _name = $"t{Guid.NewGuid():N}";

    [LongestTheory]
    [InlineData("FROM '@'", Both)]
    [InlineData("BY NAME SELECT amount, * EXCLUDE (amount) FROM 'store://main/#/*.csv' ORDER BY share", Both)]
    [InlineData($"({Names}) WITH s AS (FROM read_csv('@')) SELECT {Names} FROM (SELECT s.* FROM s)", Both)]
    [InlineData("FROM read_csv('@', delim = ',') WHERE version < 10", Both)]
    [InlineData("FROM '@' WHERE country = 'NA' AND share IN ('5%') AND sku LIKE '1E%'", First)]
    [InlineData("FROM '@' WHERE in_file.version BETWEEN 2 AND 10 AND amount = 0.1 AND seen = '2026-01-06 09:00:00'", Second)]
    [InlineData("FROM '@' ORDER BY sku LIMIT 1", Second)]
    [InlineData("SELECT DISTINCT * FROM '@'", Both)]
    [InlineData("FROM '@' UNION FROM 'store://main/#' EXCEPT FROM #", Both)]
    [InlineData("FROM '@' ANTI JOIN # USING (share) WHERE sku NOT IN (SELECT sku FROM #)", Both)]
    [InlineData("FROM '@' JOIN range(2) r(id) USING (id) QUALIFY row_number() OVER (PARTITION BY share ORDER BY seen) = 1", First)]
    [InlineData("SELECT * REPLACE (trim(version) AS version, coalesce(country, '?') AS country, sku::TEXT AS sku) FROM '@'", Both)]
    public async Task Insert_InAnyForm_StoresTheFilesText(string statement, string expected) =>
        Assert.Equal((expected, ""), await InsertAsync(Columns, "csv", Day, statement));

    [LongestTheory]
    [InlineData("v DECIMAL(38,18)", "v\n1234567.89\n5e-20\n", "0.000000000000000000; 1234567.890000000000000000", "")]
    [InlineData("v DECIMAL(6,2)", "v\n1.005\n9e-7\n", "0.00; 1.01", "")]
    [InlineData("v TEXT, n INT", "v,n\n a ,$1\n", "a,1", "")]
    [InlineData("v BIGINT", "v\n1.0\n9007199254740993\n", "1; 9007199254740993", "")]
    [InlineData("v TEXT, n INT, d DATE", "v,n,d\n05/01/2026,NA,-\n", "05/01/2026,NULL,NULL", "")]
    [InlineData("id INT, v TEXT", "id,v,\n1,Oslo,\n", "1,Oslo", "")]
    [InlineData("id INT, v TEXT, column2 TEXT", "id,v,\n1,Oslo,\n", "1,Oslo,NULL", "")]
    [InlineData("id INT, v TEXT, w TEXT", "1,1.10,\n2,2.50,\n", "1,1.10,NULL; 2,2.50,NULL", "")]
    [InlineData(
        "v TEXT, t TEXT, n DECIMAL(20,4), d DATE", "Sales\n\nv;t;n;d\n1,10;10:30;12.345.678.901.234,5678;15.01.2026\nNA;9:00;NA;NA\n",
        "1,10,10:30,12345678901234.5678,2026-01-15; NA,9:00,NULL,NULL", "")]
    public Task Insert_OfCsvAsItWasSaved_KeepsItsValuesOrWarns(string columns, string text, string expected, string warning) =>
        CheckAsync(columns, "csv", text, "FROM '@'", expected, warning);

    [LongTheory]
    [InlineData("s TEXT, c TEXT, n DECIMAL(38,18), d DATE",
        """{"s":"2026-01-06T10:00:00+02:00","c":"10:30","n":1234567.89,"d":"15-01-2026"}""",
        "*", "2026-01-06T10:00:00+02:00,10:30,1234567.890000000000000000,2026-01-15")]
    [InlineData("v TEXT, n DECIMAL(20,4)", """[{"v":1.10,"n":12345678901234.5678},{"v":"a\"1\\"},{"v":true},{"v":null}]""",
        "*", "1.10,12345678901234.5678; a\"1\\,NULL; true,NULL; NULL,NULL")]
    [InlineData("v TEXT, b BOOL", """{"v":{"a":[1.10,"2"]},"b":true}""", "*", """{"a":[1.10,"2"]},true""")]
    [InlineData("v STRUCT(n DECIMAL(20,4), a TEXT[], i INT)", """{"v":{"a":[1.10],"i":1,"n":12345678901234.5678}}""",
        "*", "{'n': 12345678901234.5678, 'a': [1.10], 'i': 1}")]
    [InlineData("a TEXT, b TEXT, f BOOL", """{"v":{"a":1E5,"b":[2.50]}}""", "v.a, unnest(v.b), filename = '@'", "1E5,2.50,true")]
    public Task Insert_OfJson_StoresTheFilesText(string columns, string text, string select, string expected) =>
        CheckAsync(columns, "json", text, $"SELECT {select} FROM '@'", expected, "");

    [LongTheory]
    [InlineData("SELECT share FROM '@' WHERE share > 0.07", "0.1")]
    [InlineData("SELECT max(version) FROM '@'", "2.5")]
    [InlineData("SELECT max(version)::TEXT FROM '@'", "2.5")]
    [InlineData("SELECT version FROM query_table('@')", "1.1; 2.5")]
    [InlineData("SELECT version AS t FROM '@' t WHERE length(t::TEXT) > 9", "1.1; 2.5")]
    [InlineData("SELECT max(id) FROM '@'", "2")]
    [InlineData("SELECT COLUMNS('ver') FROM '@'", "1.1; 2.5")]
    public Task Insert_ThatCannotKeepTheText_StoresTheValue(string statement, string expected) =>
        CheckAsync("v TEXT", "csv", Day, statement, expected, "");

    [LongFact]
    public Task Insert_WithTheTypeOfAnotherColumn_KeepsTheText() =>
        CheckAsync("v TEXT", "csv", Day, "SELECT version FROM read_csv('@', types = {id: 'INT'})", "1.10; 2.50", "");

    [LongTheory]
    [InlineData("SELECT v, count(*) FROM '@' GROUP BY v")]
    [InlineData("FROM (SELECT v, count(*) FROM '@' GROUP BY v)")]
    [InlineData("SELECT b.v, count(*) FROM '@' a JOIN read_csv('@') b USING (id) GROUP BY ALL")]
    public Task Insert_OfGroups_DistinguishesSpellings(string statement) =>
        CheckAsync("v TEXT, n INT", "csv", "id,v\n1,1.10\n2,1.1\n3,1.10\n", statement, "1.1,1; 1.10,2", "");

    [LongestTheory]
    [InlineData("csv", "v,n\n", "1,1\n22,1\n", "007,12345678901234.5678\nx,NA\n")]
    [InlineData("csv", "v,n\n", "1,1.0\n22,1.0\n", "007,\"12,345,678,901,234.5678\"\nx,\n")]
    [InlineData("jsonl", "", "{\"v\":1}\n{\"v\":22}\n", "{\"v\":\"007\",\"n\":12345678901234.5678}\n{\"v\":\"x\"}\n")]
    public Task Insert_WithOtherValuesAfterTheSample_StoresThem(string format, string header, string rows, string late) => CheckAsync(
        "v TEXT, n DECIMAL(20,4)", format, header + string.Concat(Enumerable.Repeat(rows, 10_500)) + late,
        "BY NAME FROM '@' WHERE v NOT IN ('1', '22')", "007,12345678901234.5678; x,NULL", "");

    [LongFact]
    public async Task Value_AfterTheSampleAndTheLastSeparator_IsRefused()
    {
        var file = Write("csv", $"id,v,\n{string.Concat(Enumerable.Repeat("1,a,\n", 21_000))}2,b,c\n");

        await cluster.FailsAsync($"CREATE TABLE {_name} AS FROM '{file}'", "Line 21002");
    }

    [LongTheory]
    [InlineData("SELECT version::TEXT, CAST(amount AS DECIMAL(20,4)) FROM '@' WHERE version < 2 AND amount > 1",
        "1.10,12345678901234.5678")]
    [InlineData("SELECT sum(amount::DECIMAL(38,4)) FROM '@'", "12345678901234.6678")]
    [InlineData("SELECT id FROM '@' WHERE country::TEXT = 'NA'", "1")]
    [InlineData("SELECT id FROM '@' WHERE seen::TEXT LIKE '2026-01-06 08%'", "1")]
    public async Task Cast_OfAFilesColumn_ConvertsItsText(string query, string expected) =>
        Assert.Equal(expected, await cluster.RowsAsync(query.Replace("@", Write("csv", Day), StringComparison.Ordinal)));

    [LongTheory]
    [InlineData("SELECT day::TEXT AS d FROM '@' ORDER BY d", "2026-01-15; 2026-02-02")]
    [InlineData("SELECT id FROM '@' JOIN (VALUES ('2026-01-15')) t(d) ON day::TEXT = d", "1")]
    [InlineData("SELECT v::TEXT FROM (SELECT v FROM '@' EXCEPT SELECT w FROM '@')", "3.5")]
    [InlineData("SELECT id FROM '@' WHERE v::TEXT = same::TEXT AND same IN (SELECT same FROM '@') ORDER BY id", "1; 2")]
    public async Task Cast_ToText_KeepsOrderAndMatches(string query, string expected) =>
        Assert.Equal(expected, await cluster.RowsAsync(query.Replace("@", Write("csv", Pairs), StringComparison.Ordinal)));

    [LongTheory]
    [InlineData("SELECT v FROM '@' EXCEPT SELECT w + 0 FROM '@'")]
    [InlineData("SELECT v FROM '@' EXCEPT SELECT v FROM read_csv('@', types = {id: 'INT'}, ignore_errors = true) WHERE id = 1")]
    public Task Insert_ExceptNumbers_ComparesNumbers(string statement) =>
        CheckAsync("v TEXT", "csv", Pairs, statement, "3.5", "");

    [LongTheory]
    [InlineData("csv", "id,net_amount\n1,12345678901234.5678\n2,9.50\n3,1e-7\n4,\n")]
    [InlineData("csv", "id;net_amount\n1;12.345.678.901.234,5678\n2;9,50\n3;0,0000001\n4;NA\n")]
    [InlineData("json", """[{"id":1,"net_amount":12345678901234.5678},{"id":2,"net_amount":9.50},{"id":3,"net_amount":1e-7},{"id":4}]""")]
    public async Task Query_ForDecimals_GivesAllDigits(string format, string text)
    {
        var (sql, rows) = (cluster.Client.Sql, $"FROM '{Write(format, text)}' ORDER BY net_amount DESC");
        decimal?[] expected = [12345678901234.5678m, 9.5m, 0.0000001m, null];

        var records = await sql.QueryAsync<Payment>(SqlQuery.FromText(rows), Token);
        var tuples = await sql.QueryAsync<(int, decimal?)>(SqlQuery.FromText(rows), Token);

        Assert.Equal(expected, records.Select(row => row.NetAmount));
        Assert.Equal(1, records[1].NetAmount!.Value.Scale);
        Assert.Equal(expected, tuples.Select(row => row.Item2));
        Assert.Equal(expected, await sql.QueryAsync<decimal?>(SqlQuery.FromText($"SELECT net_amount {rows}"), Token));
        await Assert.ThrowsAsync<SqlFailedException>(() => sql.QueryAsync<(int, string)>(SqlQuery.FromText(rows), Token));
    }

    [LongFact]
    public async Task Export_ForDecimals_HasText()
    {
        var query = SqlQuery.FromText($"FROM '{Write("csv", Day)}'");

        await using var rows = await cluster.Client.Sql.ExportAsync(query, repeatable: false, ["VERSION", "AMOUNT"], Token);

        var file = Write("parquet", "");
        File.Copy(rows.Path.Replace("store://main", cluster.StoreFolder, StringComparison.Ordinal), file, overwrite: true);
        Assert.Equal("VARCHAR,12345678901234.5678", await cluster.RowsAsync($"SELECT typeof(version), amount FROM '{file}' WHERE id = 1"));
    }

    [LongFact]
    public async Task Cast_OfTheOnlyTable_IsStillDistributed()
    {
        var query = $"SELECT v::TEXT, count(*) FROM '{Write("csv", "v\n1.10\n1.1\n1.10\n")}' GROUP BY 1 ORDER BY 1";

        var table = await cluster.Client.Sql.QueryAsync(SqlQuery.FromText(query), Token);

        Assert.Equal(cluster is SplittingCluster, table.Plan!.IsSplit);
        Assert.Equal(["1.1", "1.10"], table.Rows.Select(row => row[0] as string));
    }

    private string Write(string format, string text)
    {
        var path = Path.Combine(Directory.CreateDirectory(Path.Combine(cluster.StoreFolder, _name)).FullName, $"in_file.{format}");
        File.WriteAllText(path, text);
        return path;
    }

    private async Task CheckAsync(string columns, string format, string text, string statement, string expected, string warning)
    {
        var (rows, warnings) = await InsertAsync(columns, format, text, statement);
        Assert.Equal(expected, rows);
        Assert.True(warning.Length == 0 ? warnings.Length == 0 : warnings.Contains(warning, StringComparison.Ordinal), warnings);
    }

    /// <summary>In the statement, # is the name of the table and of the file's folder in the store.</summary>
    private async Task<(string Rows, string Warnings)> InsertAsync(string columns, string format, string text, string statement)
    {
        await cluster.ExecuteAsync($"CREATE TABLE {_name} ({columns})");
        var inserted = await cluster.ExecuteAsync($"INSERT INTO # {statement}"
            .Replace("#", _name, StringComparison.Ordinal).Replace("@", Write(format, text), StringComparison.Ordinal));
        var rows = await cluster.RowsAsync($"SELECT COLUMNS(*)::VARCHAR FROM {_name} ORDER BY 1");
        await cluster.ExecuteAsync($"DROP TABLE {_name}");
        return (rows, string.Join('\n', inserted.Warnings));
    }

    public sealed record Payment(int Id, decimal? NetAmount);
}
