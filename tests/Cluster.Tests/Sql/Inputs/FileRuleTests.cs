using System.Text;
using Cluster.Sql;
using Cluster.Tests.Formats;
using Cluster.Tests.Sql.Statements;

namespace Cluster.Tests.Sql.Inputs;

/// <summary>
/// A query gives the result that a person would expect, or is refused. In a query, @ is the file's path. In a file, a row that ends with
/// an ellipsis is repeated until it fills the sample.
/// </summary>
[Collection(nameof(SplittingCluster))]
public sealed class FileRuleTests(SplittingCluster cluster) : IDisposable
{
    private const string Stray = "item,qty\nbolt,9\nnut,100\npin,20\nrod,pending\n";
    private const string Mixed = "{\"id\":1,\"v\":9}\n{\"id\":2,\"v\":\"x\"}\n{\"id\":3,\"v\":100}\n";
    private const string LateKey = "{\"id\":0,\"o\":{\"a\":1}}…\n{\"id\":1,\"o\":{\"a\":1,\"b\":2},\"k\":3}\n";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [LongestTheory]
    [InlineData("v\n1…\n1.5\n", "header = true", "max(v)", "1.5")]
    [InlineData("id,v\n1,10\n2,-\n3,9\n", "header := true, sep = ',', QUOTE => '\"'", "max(v)", "10")]
    [InlineData("0,1,2\n5,7,3\n6,1,9\n", "header = true", "sum(\"1\")", "8")]
    [InlineData("a,b\nc,d\n", "header = false, names = ['x']", "min(x), max(column1)", "a,d")]
    [InlineData("id\tv\n1\t\"a\n2\tb\"\n", "quote = ''", "count(*), min(v)", "2,\"a")]
    [InlineData("id\tv\n1\t\"a\n2\tb\"\n", "quote = '\"'", "count(*)", "1")]
    [InlineData("x,y\n0,0\nid,v\n1,$2\n2,$3\nTotal,$5\n", "skip = 2", "sum(v)", "5")]
    [InlineData("id;v\n1;1,5…\n2;1.000,5\n", "decimal_separator = ','", "sum(v)", "32500.5")]
    [InlineData("id,v\n1,\"9,5\"\n2,\"10,5\"\n", "decimal_separator = ','", "max(v)", "10.5")]
    [InlineData(Stray, "nullstr = 'pending'", "max(qty), count(qty)", "100,3")]
    [InlineData(Stray, "types = {qty: 'text'}", "max(qty)", "pending")]
    [InlineData("id,v\n007,1.10\nx,2\n", "all_varchar = true", "min(id), min(v)", "007,1.10")]
    [InlineData("id;v;w\n007;1.234,5;NA\n8;NA;9\n", "types = ['INT', 'decimal(9, 2)']", "sum(id), max(v), max(w)", "15,1234.50,9")]
    [InlineData("id,d\n1,20240115\n", "types = {d: 'DATE'}, dateformat = '%Y%m%d'", "d::VARCHAR", "2024-01-15")]
    [InlineData("id,d\n1,24/01/15\n2,NA\n", "dateformat = '%y/%m/%d'", "max(d)::VARCHAR", "2024-01-15")]
    [InlineData("id||v\n1||10\n2||-\n3||9\n", "delim = '||'", "max(v)", "10")]
    [InlineData("id,v\n1,10\n% note\n2,NA\n3,9\nTotal,19\n", "comment = '%'", "sum(v)", "19")]
    [InlineData("id,v\n1,10\n2,3,4\n3,NA\n4,9\n", "ignore_errors = true", "max(v), count(*)", "10,3")]
    [InlineData("id,v\n1,10\n2,9\n3\n", "null_padding = true", "max(v), count(*)", "10,3")]
    [InlineData("id,v\n1,$5\n", "filename = 'source'", "v, parse_filename(source)", "5,t.csv")]
    [InlineData("encoding,header\nä,$5\n", "encoding = 'utf-8-lossy', header = true", "encoding, header", "ä,5")]
    [InlineData("v\nä\n", "encoding = 'cp1252', header = true, columns = {w: 'TEXT'}", "w", "Ã¤")]
    [InlineData("{\"v\":1}…\n{\"v\":1.5}\n", "format = newline_delimited", "max(v)", "1.5")]
    [InlineData("{\"v\":\"01-02-2024\"}\n", "dateformat = '%m-%d-%Y', encoding = 'utf-8-lossy'", "v::VARCHAR", "2024-01-02")]
    public async Task Option_OverridesOnlyWhatItNames(string text, string options, string values, string expected) => Assert.Equal(
        expected, await RowsAsync($"SELECT {values} FROM read_{(text[0] == '{' ? "json" : "csv")}('@', {options})", text));

    [LongTheory]
    [InlineData("item,v\nbolt,10\nnut,20\nSubtotal,30\npin,5\nGrand Total,35\n", "sum(v)", "35")]
    [InlineData("id,v\n1,1…\nTotal,21000\n", "sum(v), max(id)", "21000,1")]
    [InlineData("firm,v\nTotal,5\nBP,20\nTotal,25\n", "sum(v)", "25")]
    [InlineData("firm,v\nBP,1…\nTotal,7\n", "sum(v)", "21007")]
    [InlineData("item,v\na,1…\nSubtotal,21000\nb,5\n", "sum(v)", "21005")]
    [InlineData("region,item,v\nx,a,1…\n\"x, y\",\"x Total\",21000\ny,b,5\n", "sum(v)", "21005")]
    [InlineData("v,item\n1,a…\n21000,Subtotal\n5,b\n", "sum(v)", "21005")]
    [InlineData("item,total\na,1…\nTotal,7\nb,5\n", "sum(total)", "21012")]
    [InlineData("v\n0.30000000000000004…\n12345678901234567.89\n", "max(v)::VARCHAR", "12345678901234567.89000000000000000")]
    [InlineData("{\"id\":1}\n{\"id\":1,\"Amount\":1}…\n{\"id\":2,\"amount\" :7}\n", "sum(amount)", "21007")]
    [InlineData("{\"d\":\"15/01/2024\"}\n{\"d\":\"02/03/2024\"}\n", "max(d)::VARCHAR", "2024-03-02")]
    [InlineData("{\"d\":\"1/15/2024\"}…\n{\"d\":\"1/2/2025 3:04 PM\"}\n", "max(d)::VARCHAR", "2025-01-02 15:04:00")]
    [InlineData("{\"o\":{\"d\":\"03.01.2024\"}}\n{\"o\":{\"d\":\"02.03.2024\"}}\n", "max(o.d)::VARCHAR", "2024-03-02")]
    [InlineData("{\"d\":\"15-01-2024\"}…\n{\"d\":\"15-01-2024 10:00:00\"}\n", "count(DISTINCT d)", "2")]
    [InlineData("id,v\n1,1…\n,\n2,1\n", "count(*)", "21001")]
    [InlineData("id,v\na,b…\nid,v\nc,d\n", "count(*)", "21001")]
    [InlineData("city,n\nOslo,1\nOslo ,2\n", "count(DISTINCT city)", "1")]
    [InlineData("city,n\nOslo,1…\nOslo ,2\n", "count(DISTINCT city)", "1")]
    [InlineData("city,n\n\"Oslo \",1\nOslo ,2\n", "count(DISTINCT city)", "2")]
    [InlineData("id,v\n1,\"\"\n\"\",\n2,a\n", "count(*), count(id), count(v)", "3,2,2")]
    [InlineData("id,v\n$1,\"\"\n\"\",\n2,a\n", "count(*), count(id), count(v)", "3,2,2")]
    [InlineData("item,bin,\nbolt,left,x\nnut,top,y\npin,rear,z\n", "count(item)", "3")]
    [InlineData("v\n7\n12…\n007\n", "count(DISTINCT v)", "3")]
    [InlineData("v\n12345678901234567.89\n0.01\n", "sum(v)::VARCHAR", "12345678901234567.90")]
    [InlineData("v\n0.5…\n12345678901234567.89\n", "max(v)", "12345678901234567.89")]
    [InlineData("v\n0.5…\n0.30000000000000004\n1e-5\n\n", "typeof(max(v)), count(v)", "DOUBLE,21002")]
    [InlineData("v\n9007199254740993\n1.5\n", "max(v)::VARCHAR", "9007199254740993.0")]
    [InlineData("v\n2026-01-01 10:00:00.1234567\n2026-01-01 10:00:00.1234561\n", "count(DISTINCT v)", "2")]
    [InlineData("v\n2026-01-01 10:00:00…\n2026-01-01 10:00:00.0000001\n", "count(DISTINCT v)", "2")]
    [InlineData("id,v\n1,10:00:00 PM\n2,11:00 AM\n", "max(v)::VARCHAR", "22:00:00")]
    [InlineData("id,v\n1,11:00:00…\n2,10:00:00 PM\n", "max(v)::VARCHAR", "22:00:00")]
    [InlineData("id,v\n1,37:15:00\n2,9:00:00\n", "max(v)::VARCHAR", "37:15:00")]
    [InlineData("id,v\n$1,37:15:00\n2,-0:30:00\n", "max(v)::VARCHAR, min(v)::VARCHAR", "37:15:00,-00:30:00")]
    [InlineData("id,v\n1,Y\n2,N\n", "count(*) FILTER (v::BOOLEAN)", "1")]
    [InlineData("{\"Amount\":5}\n{\"amount\":7}\n", "sum(amount)", "12")]
    [InlineData("{\"id\":1,\"Amount\":1}…\n{\"id\":2,\"amount\":7}\n", "sum(amount)", "21007")]
    [InlineData("{\"id\":1,\"v\":\"a\"}…\n{\"id\":2,\"v\":null}\n", "count(v), count(*)", "21000,21001")]
    [InlineData("id,v\n1,a…\n2,\"b,c\"\n3,\"two\nlines\"\n", "count(*), sum(id)", "21002,21005")]
    [InlineData("id\tv\n1\ta…\n2\t\"two\nlines\"\n", "count(*)", "21001")]
    [InlineData("{\"v\":9}\n{\"v\":\"100\"}\n{\"v\":\"NA\"}\n", "max(v)", "100")]
    [InlineData("{\"v\":null}…\n{\"v\":9}\n{\"v\":100}\n", "max(v)", "100")]
    [InlineData("{\"v\":0.5}…\n{\"v\":12345678901234567.89}\n", "max(v)", "12345678901234567.89")]
    [InlineData(LateKey, "(max(o) FILTER (id = 1))::VARCHAR", "{'a': 1, 'b': 2}")]
    [InlineData(LateKey, "max(k)", "3")]
    [InlineData(LateKey, "max(o.b)", "2")]
    public async Task File_IsReadAsAPersonReadsIt(string text, string values, string expected) =>
        Assert.Equal(expected, await RowsAsync($"SELECT {values} FROM '@'", text));

    [LongTheory]
    [InlineData("read_csv('' || '@')")]
    [InlineData("read_csv([concat('@', '')], header = true)")]
    [InlineData("query_table('@')")]
    [InlineData("query_table(['@'])")]
    [InlineData("query('FROM ''@''')")]
    public async Task Rules_HoweverAQueryNamesTheFile_Apply(string table) =>
        Assert.Equal("30", await RowsAsync($"SELECT sum(v) FROM {table}", "item,v\na,10\nb,20\nTotal,30\n"));

    [LongTheory]
    [InlineData(Stray, "FROM '@' ORDER BY item DESC LIMIT 1", "rod,pending")]
    [InlineData(Stray, "SELECT item FROM (FROM '@') WHERE qty = 'pending' OR qty IS NULL OR length(qty) > 5", "rod")]
    [InlineData(Stray, "SELECT max(TRY_CAST(qty AS DOUBLE)), max(qty::VARCHAR), count(qty), max(item) FROM '@'", "100,pending,4,rod")]
    [InlineData(Stray, "FROM '@', range(1) WHERE item = 'rod'", "rod,pending,0")]
    [InlineData(Stray, "SELECT count(*) FROM (DESCRIBE '@')", "2")]
    [InlineData("id,v\n1,1…\n2,soon\n", "FROM '@' WHERE id = 2", "2,soon")]
    [InlineData("id,a,b\n1,2,3\n2,4\n", "SELECT *, sum(a) OVER () FROM '@' ORDER BY id", "1,2,3,6; 2,4,NULL,6")]
    [InlineData(Mixed, "SELECT v FROM '@' WHERE id = 2", "\"x\"")]
    [InlineData("{\"o\":{\"a\":1,\"b\":1}}\n{\"o\":{\"a\":2,\"b\":2}}\n{\"o\":{\"a\":3,\"b\":\"x\"}}\n", "SELECT sum(o.a) FROM '@'", "6")]
    public async Task DoubtfulColumn_CanBeLookedAt(string text, string query, string expected) =>
        Assert.Equal(expected, await RowsAsync(query, text));

    [LongestTheory]
    [InlineData(Stray, "SELECT max(qty) FROM '@' WHERE qty <> 'pending'", "'pending' in line 5 of @", "nullstr = 'pending'")]
    [InlineData(Stray, "FROM '@' ORDER BY 2", "line 5 of @", "TRY_CAST")]
    [InlineData(Stray, "FROM '@' ORDER BY ALL", "line 5 of @", "TRY_CAST")]
    [InlineData(Stray, "WITH t(a, b) AS (FROM '@') SELECT a FROM t WHERE b > '10'", "line 5 of @", "TRY_CAST")]
    [InlineData(Stray, "SELECT max(nullif(qty, 'pending')) FROM read_csv('@', header = true)", "line 5 of @", "TRY_CAST")]
    [InlineData(Stray, "SELECT qty + 1 FROM '@'", "line 5 of @", "TRY_CAST")]
    [InlineData(Stray, "SELECT max(COLUMNS(*)) FROM '@'", "line 5 of @", "TRY_CAST")]
    [InlineData(Stray, "FROM read_csv('@', types = {qty: 'INT'})", "line 5 of @", "nullstr")]
    [InlineData(Stray, "CREATE TABLE doubtful AS FROM '@'", "line 5 of @", "::VARCHAR")]
    [InlineData("item,qty\n,pieces\nbolt,9\nnut,100\n", "SELECT max(qty) FROM '@'", "'pieces' in line 2 of @", "nullstr")]
    [InlineData("id,v\n1,\"9,5\"\n2,\"10,5\"\n", "SELECT max(v) FROM '@'", "'9,5' in line 2 of @", "decimal_separator")]
    [InlineData("id,v\n1,15/01/2026\n2,soon\n3,02/03/2026\n", "SELECT max(v) FROM '@'", "'soon' in line 3 of @", "nullstr")]
    [InlineData("id,v\n1,2\n2,#REF!\n", "SELECT sum(v) FROM '@'", "'#REF!' in line 3 of @", "nullstr")]
    [InlineData("id,a,b\n1,2,3…\n2,4", "SELECT sum(b) FROM '@'", "Line 21002 of @ ends before column 'b'", "null_padding")]
    [InlineData(Mixed, "SELECT max(v) FROM '@' WHERE id <> 2", "'x' in line 2 of @", "TRY_CAST")]
    [InlineData("{\"v\":5}\n{\"V\":\"x\"}\n", "SELECT sum(v) FROM '@'", "@ has the key 'v' in several spellings", "combine")]
    [InlineData("a,b\n1,2\n3,4\n5,6,7\n8,9,10\n11,12,13\n", "FROM read_csv('@', delim = ',')", "Line 4 of @", "Put quotes")]
    [InlineData("id,note,n\n1,said \"a, b\" ok,2\n", "FROM '@'", "Line 2 of @", "Put quotes")]
    [InlineData("d,v\n01/02/2026,1\n03/04/2026,2\n", "FROM read_csv('@', header = true)", "line 2 of @", "dateformat")]
    [InlineData("a;v\nx;1.234\ny;2.500\n", "SELECT sum(v) FROM read_csv('@', delim = ';')", "line 2 of @", "decimal_separator")]
    [InlineData("0,1,2\n5,7,3\n6,1,9\n", "FROM '@'", "Line 1 of @", "header = true")]
    [InlineData("id\tv\n1\t\"a\n2\tb\"\n", "FROM '@'", "of @", "quote = ''")]
    [InlineData("id\tv\n1\ta…\n2\t\"a\n3\tb\"\n", "SELECT count(*) FROM '@'", "21002 of @", "quote = ''")]
    [InlineData("id,v\n1,a…\n2,\"a\n3,b\"\n", "SELECT sum(id) FROM '@'", "21002 of @", "quote = ''")]
    [InlineData("id,v\n1,\"a,b\"…\n2,\"a\n3,b\"\n", "SELECT sum(id) FROM '@'", "21002 of @", "quote = ''")]
    [InlineData("id,v\n0,\"two\nlines\"\n1,a…\n2,\"a\n3,b\"\n", "SELECT sum(id) FROM '@'", "21004 of @", "quote = ''")]
    [InlineData("{\"d\":\"01/02/2024\"}\n", "SELECT max(d) FROM '@'", "record 1 of @", "dateformat = '%d/%m/%Y'")]
    [InlineData("{\"d\":\"15/02/2024\"}…\n{\"d\":\"soon\"}\n", "SELECT max(d) FROM '@'", "'soon' in line 21001 of @", "TRY_CAST")]
    [InlineData(Stray, "SELECT max(qty) FROM query_table('' || '@')", "query_table cannot check", "read_csv")]
    [InlineData("id,v\n1,2\n", "FROM read_csv('@', types = {w: 'INT'})", "@ has only id, v", "'w'")]
    [InlineData("id,v\n1,2\n", "FROM read_csv('@', heder = true)", "heder", "header")]
    [InlineData(Stray, "SELECT max(qty) FROM query_table('@')", "line 5 of @", "TRY_CAST")]
    [InlineData(Stray, "FROM query('FROM read_csv(''@'')')", "read_csv cannot check", "WITH t AS")]
    [InlineData(Stray, "FROM read_csv('@') WITH ORDINALITY", "read_csv cannot check", "WITH t AS")]
    [InlineData("", "CREATE TABLE doubtful AS FROM '@'", "@ is empty", "header")]
    public async Task Work_ThatDependsOnADoubt_IsRefused(string text, string query, string place, string remedy)
    {
        var path = Write(text);
        var statement = SqlQuery.FromText(query.Replace("@", path, StringComparison.Ordinal));

        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => statement.Writes
            ? cluster.Client.Sql.ExecuteAsync(statement, SqlSteps.Token)
            : cluster.Client.Sql.QueryAsync(statement, SqlSteps.Token));

        var message = failure.Message.Replace(path, "@", StringComparison.Ordinal);
        Assert.True(message.Contains(place, StringComparison.Ordinal) && message.Contains(remedy, StringComparison.Ordinal), message);
    }

    [LongFact]
    public async Task Totals_LateInACompressedFile_AreLeftOut()
    {
        File.WriteAllBytes(_folder.File("t.csv.gz"), Packed.Gzip(Encoding.UTF8.GetBytes(Expand("item,v\na,1…\nTotal,21000\nb,0\n"))));

        Assert.Equal("21000", await cluster.RowsAsync($"SELECT sum(v) FROM '{_folder.File("t.csv.gz")}'"));
    }

    [LongFact]
    public async Task FileUrl_FollowsTheRules() =>
        Assert.Equal("10", await cluster.RowsAsync($"SELECT max(v) FROM '{new Uri(Write("id,v\n1,10\n2,-\n3,9\n")).AbsoluteUri}'"));

    [LongTheory]
    [InlineData("")]
    [InlineData("$")]
    public async Task Columns_OfLaterFiles_AreRead_UnlessTheyMayBeRenamed(string unit)
    {
        _folder.Write("a.csv", "id,amount\n1,10\n");
        _folder.Write("b.csv", $"id,amount,discount\n2,{unit}20,5\n");
        Assert.Equal("1,10,NULL; 2,20,5", await cluster.RowsAsync($"FROM '{_folder.Path}' ORDER BY id"));

        _folder.Write("c.csv", "id,price\n3,30\n");
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => cluster.RowsAsync($"SELECT sum(amount) FROM '{_folder.Path}'"));
        Assert.Contains("c.csv has no column 'amount', but has 'price'", failure.Message, StringComparison.Ordinal);
        Assert.Equal("30", await cluster.RowsAsync($"SELECT sum(amount) FROM read_csv('{_folder.Path}', union_by_name = true)"));
    }

    [LongTheory]
    [InlineData("csv", "id,year\n1,#\n")]
    [InlineData("json", "{\"id\":1,\"year\":#}\n")]
    public async Task Folder_ThatContradictsAColumn_IsRefused(string format, string text)
    {
        var path = _folder.Write($"year=2024/a.{format}", text.Replace("#", "2024", StringComparison.Ordinal));
        Assert.Equal("1,2024", await cluster.RowsAsync($"FROM '{path}'"));

        File.WriteAllText(path, text.Replace("#", "1999", StringComparison.Ordinal));
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => cluster.RowsAsync($"FROM '{path}'"));
        Assert.Contains("has '1999', but its folder says '2024'", failure.Message, StringComparison.Ordinal);
        Assert.Equal("1,1999", await cluster.RowsAsync($"FROM read_{format}('{path}', hive_partitioning = false)"));
        Assert.Equal("1,2024", await cluster.RowsAsync($"FROM read_{format}('{path}', hive_partitioning = true)"));
    }

    [LongFact]
    public async Task Workbooks_FollowTheRules()
    {
        await Python.SkipWithoutAsync("openpyxl");
        await Python.RunAsync(
            """
            import os, sys, openpyxl
            os.chdir(sys.argv[1]); os.mkdir('both')
            def save(name, *sheets):
                book = openpyxl.Workbook(); book.remove(book.active)
                for number, rows in enumerate(sheets):
                    sheet = book.create_sheet(f's{number}')
                    for row in rows: sheet.append(row)
                book.save(name)
            save('both/b.xlsx', [['item', 'n'], ['nut', 10]])
            save('two.xlsx', [['item', 'n'], ['nut', 10]], [['item', 'n'], ['1.10', 20], ['1.1', '=B2*2']])
            open('empty.xlsx', 'w').close()
            """,
            _folder.Path);
        _folder.Write("both/a.csv", "item,n\npin,5\n");
        var second = $"read_csv('{_folder.File("two.xlsx")}', sheet = 's1')";

        Assert.Equal("15", await cluster.RowsAsync($"SELECT sum(n) FROM '{_folder.File("both")}'"));
        Assert.Equal("1.1; 1.10", await cluster.RowsAsync($"SELECT item FROM {second} ORDER BY 1"));
        Assert.Contains("in line 3 of", await ErrorAsync($"SELECT sum(n) FROM {second}"), StringComparison.Ordinal);
        Assert.Contains("sheet = ", await ErrorAsync($"FROM '{_folder.File("two.xlsx")}'"), StringComparison.Ordinal);
        Assert.Contains("0 bytes", await ErrorAsync($"FROM '{_folder.File("empty.xlsx")}'"), StringComparison.Ordinal);

        async Task<string> ErrorAsync(string query) =>
            (await Assert.ThrowsAsync<SqlFailedException>(() => cluster.RowsAsync(query))).Message;
    }

    private static string Expand(string text) => string.Join('\n', text.Split('\n')
        .SelectMany(line => Enumerable.Repeat(line.TrimEnd('…'), line.EndsWith('…') ? 21_000 : 1)));

    private string Write(string text) => _folder.Write(text.StartsWith('{') ? "t.jsonl" : "t.csv", Expand(text));

    private Task<string> RowsAsync(string query, string text) =>
        cluster.RowsAsync(query.Replace("@", Write(text), StringComparison.Ordinal));
}
