using System.Text.Json;
using Cluster.Sql;

namespace Cluster.Referees;

/// <summary>Queries read the files that pyarrow and openpyxl write.</summary>
public sealed class SqlReadingTests(RefereedCluster cluster) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-sql-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task ParquetFiles_OfDifferentTypes_KeepAllDigits()
    {
        await WriteAsync("""
            for folder in ['t/year=2023', 't/year=2024', 't/_temporary/0']: os.makedirs(folder)
            first = pa.table({'n': [1], 'amount': pa.array([Decimal('1.5')], pa.decimal128(38, 6))})
            pq.write_table(first, 't/year=2023/a.parquet')
            pq.write_table(first, 't/_temporary/0/a.parquet')
            pq.write_table(pa.table({'amount': pa.array([Decimal('0.123456789')], pa.decimal128(38, 18)), 'n': [0.25]}),
                't/year=2024/a.parquet')
            """);

        foreach (var table in new[] { "'t'", "'t/**/*.parquet'", "read_parquet('t/year=*/*.parquet')" })
            Assert.Equal([1.25, 1.623456789m, 2024L], (await AskAsync($"SELECT sum(n), sum(amount), max(year) FROM {table}")).Rows[0]);
    }

    [Fact]
    public async Task ParquetFolder_OfSpark_HasNoTemporaryFiles()
    {
        await WriteAsync("""
            os.makedirs('t/_temporary/0')
            for name in ['t/part-0.parquet', 't/_temporary/0/part-0.parquet']: pq.write_table(pa.table({'n': [1, 2]}), name)
            open('t/_SUCCESS', 'w').close()
            """);

        Assert.Equal([["t/part-0.parquet", 1L], ["t/part-0.parquet", 2L]], (await AskAsync("SELECT filename, * FROM 't' ORDER BY n")).Rows);
    }

    [Fact]
    public async Task Workbook_GivesTheChosenSheet()
    {
        await WriteAsync("""
            import datetime, openpyxl
            book = openpyxl.Workbook()
            for row in [['Sales'], [], ['city', 'zip', 'amount', 'day'], ['Köln, "K"', '050', 1.234, datetime.date(2024, 2, 1)],
                ['Oslo', '123', 7, None]]:
                book.active.append(row)
            book.create_sheet('Notes').append(['draft'])
            book['Notes'].sheet_state = 'hidden'
            book.save('sales.xlsx')
            """);

        var table = await AskAsync("FROM read_csv('sales.xlsx', sheet = 'Sheet') ORDER BY city");

        Assert.Equal([["Köln, \"K\"", "050", 1.234, new DateOnly(2024, 2, 1)], ["Oslo", "123", 7.0, null]], table.Rows);
    }

    [Theory]
    [InlineData("t.csv.zst", "id;v\n1;1,5\n2;NA\n3;2\n")]
    [InlineData("t.csv.zst", "id,v\n1,1.5\n3,2\n")]
    [InlineData("t.csv.gz", "id;v\n1;1,5\n2;NA\n3;2\n")]
    [InlineData("t.json.zst", """[{"v":1.5},{"v":2}]""")]
    public async Task CompressedFile_FollowsTheSameRules(string name, string text)
    {
        await WriteAsync($"with pa.output_stream('{name}') as file: file.write({JsonSerializer.Serialize(text)}.encode())");

        Assert.Equal(3.5, (await AskAsync($"SELECT sum(v) FROM '{name}'")).Rows[0][0]);
    }

    private Task<JsonElement> WriteAsync(string script) => Python.RunAsync(
        $"import os, sys, pyarrow as pa, pyarrow.parquet as pq\nfrom decimal import Decimal\nos.chdir(sys.argv[1])\n{script}", _folder);

    private Task<SqlTable> AskAsync(string text)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = _folder;
        return cluster.Client.Sql.QueryAsync(query, TestContext.Current.CancellationToken);
    }
}
