using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Sql;
using Parquet;
using Parquet.Schema;

namespace Cluster.Tests.Sql;

/// <summary>
/// Tests how queries interpret files, on silos that split tables whenever possible. A query must return the right result, or an error with
/// the location.
/// </summary>
[Collection(nameof(SplittingCluster))]
public sealed class FileMeaningTests(SplittingCluster cluster) : IDisposable
{
    /// <summary>More rows than type detection samples.</summary>
    private const int Many = 21_000;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [LongestTheory]
    [InlineData("id,v\n1,10\n2,-\n3,9\n4,100\n", "max(v)", "100")]
    [InlineData("v,n\n89490200001234567891,1\n89490200001234567892,2\n", "max(v)", "89490200001234567892")]
    [InlineData("id,v\n1,\"1,2\"\n2,\"3,4\"\n3,\"10,12\"\n", "list(v ORDER BY id)", "['1,2', '3,4', '10,12']")]
    [InlineData("id,v\n1,12%\n2,50%\n", "list(v ORDER BY id)", "[0.12, 0.5]")]
    [InlineData("id,v\n1,$5\n2,\"$1,200.50\"\n", "sum(v)", "1205.5")]
    [InlineData("id,v\n1,15/01/2024\n2,01/02/2024\n", "max(v)", "2024-02-01")]
    [InlineData("id,v\n1,01/15/2024\n2,01/02/2024\n", "min(v)", "2024-01-02")]
    [InlineData("id,v\n1,15.01.24\n2,NA\n", "max(v)", "2024-01-15")]
    [InlineData("id,v\n1,1/15/2024 3:04 PM\n", "max(v)", "2024-01-15 15:04:00")]
    [InlineData("id,v\n1,2024-06-01T10:00:00+02:00\n2,2024-06-01T09:00:00Z\n", "min(v)", "2024-06-01 08:00:00+00")]
    [InlineData("id,v\n1,01/02/2024\n2,03/04/2024\n", "sum(id)", "3")]
    [InlineData("id,v\n1,x\n#N/A,y\n3,z\n", "count(*)", "3")]
    [InlineData("id,v\n1,'t Hooft\n2,Jones'\n", "count(*)", "2")]
    [InlineData("id,v\n1,'a, b'\n2,'c'\n", "min(v)", "a, b")]
    [InlineData("id,v\n1,\"a \\\"b\\\", c\"\nNA,x\n", "min(v) || sum(id)", "a \"b\", c1")]
    [InlineData("id,v\nNA,true\n2,NA\n", "typeof(any_value(v)) || count(v) || count(id)", "BOOLEAN11")]
    [InlineData("# note\nid,v\n1,2\n# another\n3,4\n", "sum(v)", "6")]
    [InlineData("Sales\n\nid,v\n1,2\n3,4\n", "sum(v)", "6")]
    [InlineData("id,v,t\n1,yes,10:00:00\n$2,no,11:00:00\n", "typeof(any_value(v)) || typeof(any_value(t))", "BOOLEANTIME")]
    [InlineData("id,v,v,\n1,2,3,\n", "sum(v_1)", "3")]
    [InlineData("1,2\n3,4\n", "sum(column1)", "6")]
    [InlineData("id,v,\n1,2,3\n", "sum(v + column2)", "5")]
    [InlineData("id,v,w,\n1,2,3,4\n5,6,7,8\n", "sum(w)", "10")]
    [InlineData("city,item,\nRome,jam,3\nBonn,tea,4\n", "max(city)", "Rome")]
    [InlineData("Sales,May,\nid,v,w\n1,2,3\n", "sum(w)", "3")]
    [InlineData("id,v\n1,2024-01-01\n2,infinity\n", "typeof(any_value(v)) || max(v)", "DATEinfinity")]
    public async Task Csv_IsReadAsItIsMeant(string text, string value, string expected)
    {
        Write("t.csv", text);

        Assert.Equal(expected, await ValueAsync(value, "'t.csv'"));
        Assert.Equal(expected, await ValueAsync(value, "read_csv($path)", "t.csv"));
    }

    [LongTheory]
    [InlineData("id,name,v\n1,tea,2.5\n2,jam,3\n3,salt, coarse,4\n", "count(*)", "Line 4 of t.csv has 4 fields", "Put quotes")]
    [InlineData("id,v,w\n1,2\n3,4\n", "sum(w)", "Line 2 of t.csv ends before column 'w'", "null_padding")]
    [InlineData("id,v\n1,ok\n2,\"big sale\n3,next\n4,last\n", "count(*)", "Line 3 of t.csv has a quote", "Close it")]
    [InlineData("id;v\n1;1.234\n2;2.500\n3;750\n", "sum(v)", "'1.234' in line 2 of t.csv", "decimal_separator")]
    [InlineData("id,v\n1,01/02/2024\n2,03/04/2024\n", "min(v)", "'01/02/2024' in line 2 of t.csv", "dateformat")]
    [InlineData("id,v\n$1,01/02/2024\n2,03/04/2024\n", "min(v)", "'01/02/2024' in line 2 of t.csv", "dateformat")]
    [InlineData("id,v\n1,5\n2,6\n3,soon\n", "sum(v)", "'soon' in line 4 of t.csv", "Correct the file")]
    public async Task Csv_ThatNeedsAGuess_IsRefusedWithLineAndRemedy(string text, string value, string place, string remedy)
    {
        Write("t.csv", text);

        foreach (var error in new[] { await ErrorAsync(value, "'t.csv'"), await ErrorAsync(value, "read_csv($path)", "t.csv") })
        {
            Assert.Contains(place, error, StringComparison.Ordinal);
            Assert.Contains(remedy, error, StringComparison.Ordinal);
        }
    }

    [LongTheory]
    [InlineData("id;v\n1;1.234\n2;2.500\n3;750\n", "decimal_separator = ',', thousands = '.'", "sum(v)::INT", "4484")]
    [InlineData("id,v\n1,01/02/2024\n", "dateformat = '%m/%d/%Y'", "min(v)", "2024-01-02")]
    public async Task Csv_ThatNeedsAGuess_IsReadWithTheOption(string text, string options, string value, string expected)
    {
        Write("t.csv", text);

        Assert.Equal(expected, await ValueAsync(value, $"read_csv('t.csv', {options})"));
    }

    [LongestTheory]
    [InlineData("1,1", "2,0.5", "sum(v)", "21000.5")]
    [InlineData("1,1", "2,NA", "count(v)", "21000")]
    [InlineData("1,1\n1,NA", "2,-\n3,0.5", "sum(v)", "21000.5")]
    [InlineData("1,1", "2,9007199254740993", "max(v)", "9007199254740993")]
    [InlineData("1,1", "2,89490200001234567891", "max(v)", "89490200001234567891")]
    [InlineData("1,99501", "2,06510", "min(v)", "06510")]
    [InlineData("1,10", "2,0.5\n3,NA", "sum(v)", "210000.5")]
    [InlineData("1,", "2,9\n3,100", "max(v)", "100")]
    [InlineData("1,a", "2,\"b,c\"", "max(v)", "b,c")]
    [InlineData("1,1", "2,2\r\n3,3", "max(v)", "3")]
    [InlineData("1,1", ",\n,", "count(*)", "21000")]
    [InlineData("1,01/01/2024", "2,01/02/2024\n3,01/13/2024", "median(DISTINCT v)::DATE", "2024-01-02")]
    [InlineData("1,2024-01-01", "2,2024-01-02 10:30:00", "max(v)", "2024-01-02 10:30:00")]
    [InlineData("1,2024-01-01 10:00:00", "2,2024-01-02 10:00:00+02:00", "max(v)", "2024-01-02 08:00:00+00")]
    public async Task Csv_WithAnotherValueAfterTheSample_IsReadAsItIsMeant(string row, string late, string value, string expected)
    {
        Write("t.csv", $"id,v\n{Repeated(row)}{late}\n");

        Assert.Equal(expected, await ValueAsync(value, "'t.csv'"));
    }

    [LongTheory]
    [InlineData("id,v", "1,1", "2,salt, coarse", "count(*)", "Line 21002 of t.csv has 3 fields")]
    [InlineData("id,v", "1,a", "2,\"big\n3,b", "count(*)", "Line 21002 of t.csv has a quote")]
    [InlineData("id;v", "1;1", "2;1.000", "sum(v)", "'1.000' in line 21002 of t.csv")]
    [InlineData("id,v", "1,1", "2,soon", "max(v)", "line 21002 of t.csv")]
    public async Task Csv_WithAFaultAfterTheSample_IsRefusedWithItsLine(string header, string row, string late, string value, string place)
    {
        Write("t.csv", $"{header}\n{Repeated(row)}{late}\n");

        Assert.Contains(place, await ErrorAsync(value, "'t.csv'"), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Rows_ThatAreAlreadyOnTheirWay_DoNotHideALateValue()
    {
        Write("t.csv", $"v\n{string.Concat(Enumerable.Repeat(Repeated("1"), 20))}0.5\n");

        var table = await AskAsync("SELECT v FROM 't.csv' WHERE random() < 2");

        Assert.Equal(((20 * Many) + 1, 0.5), (table.Rows.Count, table.Rows[^1][0]));
    }

    [LongestTheory]
    [InlineData("""{"v":1}""", """{"v":0.5}""", "sum(v)", "21000.5")]
    [InlineData("""{"v":{"a":[1]}}""", """{"v":{"a":[0.5]}}""", "sum(v.a[1])", "21000.5")]
    [InlineData("""{"v":9007199254740993}""", """{"v":1}""", "max(v)", "9007199254740993")]
    [InlineData("""{"v":1}""", """{"v":89490200001234567891}""", "max(v)", "89490200001234567891")]
    [InlineData("""{"v":89490200001234567891}""", """{"v":89490200001234567892}""", "count(DISTINCT v)", "2")]
    [InlineData("""{"v":"01-02-2024"}""", """{"v":"01-13-2024"}""", "min(v)", "2024-01-02")]
    [InlineData("""{"v":"2024-01-01"}""", """{"v":"2024-01-02 10:30:00"}""", "max(v)", "2024-01-02 10:30:00")]
    [InlineData("""{"v":"2024-01-01T10:00:00Z"}""", """{"v":"2024-01-01T11:00:00+02:00"}""", "min(v)", "2024-01-01 09:00:00")]
    [InlineData("""{"v":1,"V":2}""", """{"v":0.5}""", "sum(v) + sum(V_1)", "63000.5")]
    public async Task Json_WithAnotherValueAfterTheSample_IsReadAsItIsMeant(string record, string late, string value, string expected)
    {
        Write("t.jsonl", $"{Repeated(record)}{late}\n");

        Assert.Equal(expected, await ValueAsync(value, "read_json($path)", "t.jsonl"));
    }

    [LongestTheory]
    [InlineData("""{"id":2,"v":0.5}""", """[[2,0.5,"2024-01-15",2024]]""")]
    [InlineData("""{"id":2,"note":"new"}""", """[[2,null,null,"new",2024]]""")]
    [InlineData("""{"id":2,"v":3}""", """[[2,3,"2024-01-15",2024]]""")]
    public async Task Json_AsAWhole_HasWhatComesAfterTheSample(string late, string expected)
    {
        late = late.Contains("note", StringComparison.Ordinal) ? late
            : late.Replace("}", ""","day":"15-01-2024"}""", StringComparison.Ordinal);
        Write("t/year=2024/a.jsonl", $"{Repeated("""{"id":1,"v":1,"day":"15-01-2024"}""")}{late}\n");

        Assert.Equal(expected, await RowsAsync("FROM 't' WHERE id <> 1"));
        Assert.Equal($"{Many + 1}", await ValueAsync("count(*)", "(FROM 't')"));
    }

    [LongTheory]
    [InlineData("t.json", """[{"id":1,"v":89490200001234567891},{"id":2}]""", """[[1,"89490200001234567891"],[2,null]]""")]
    [InlineData("t.jsonl", """{"id":1,"order":{"sizes":[1,null],"parts":[{"n":[null]}]}}""",
        """[[1,{"sizes":[1,null],"parts":[{"n":[null]}]}]]""")]
    [InlineData("t.jsonl", "[1,2]\n[3]\n", "[[[1,2]],[[3]]]")]
    public async Task Json_OfAnyShape_GivesItsRows(string name, string text, string expected)
    {
        Write(name, text);

        Assert.Equal(expected, await RowsAsync($"FROM '{name}' ORDER BY 1;"));
    }

    [LongestTheory]
    [InlineData("7")]
    [InlineData("$7")]
    public async Task Files_WithColumnsInAnotherOrder_AreOneTable_WithPartitionsAndNames(string amount)
    {
        for (var day = 1; day <= 12; day++)
            Write($"t/year=2023/{day:D2}.csv", $"name,amount,day\ntea,1,{day:D2}/01/2023\n");

        Write("t/year=2024/a.csv", $"day,amount,name\r\n13/01/2024,{amount},jam\r\n14/01/2024,0.5,jam\r\n");

        Assert.Equal("19.5", await ValueAsync("sum(amount)", "'t'"));
        Assert.Equal("7.5", await ValueAsync("sum(amount)", "'t/*/*.csv' WHERE year = 2024"));
        Assert.Equal("2023-01-12", await ValueAsync("max(day)", "'t' WHERE year = 2023"));
        Assert.Equal(
            """[["t/year=2024/a.csv","jam",7,"2024-01-13",2024]]""",
            await RowsAsync("SELECT filename, * FROM 't/*/*.csv' WHERE amount > 6.5e0"));
    }

    [LongTheory]
    [InlineData("'t'", "5")]
    [InlineData("'t/**/*.csv'", "5")]
    [InlineData("read_csv('t/**/*.csv')", "5")]
    [InlineData("'t/_temporary'", "100")]
    public async Task Folders_OfOtherPrograms_AreNoData_UnlessNamed(string table, string expected)
    {
        Write("t/sales.csv", "v\n5\n");
        Write("t/.ipynb_checkpoints/sales-checkpoint.csv", "v\n10\n");
        Write("t/_temporary/0/part.csv", "v\n100\n");

        Assert.Equal(expected, await ValueAsync("sum(v)", table));
    }

    [LongTheory]
    [InlineData("SELECT sales.v FROM 'sales.csv' WHERE 'é' <> ''", "[[5]]")]
    [InlineData("SELECT 'é', sales.* FROM sales.csv", """[["\u00E9",1,5]]""")]
    [InlineData("SELECT -n FROM 'sales.csv', range(2) t(n) WHERE filename <> '' ORDER BY ALL", "[[-1],[0]]")]
    [InlineData("FROM 'sales.csv' WHERE filename = 'sales.csv'", "[[1,5]]")]
    [InlineData("SELECT * FROM 'sales.csv' a JOIN read_csv(['sales.csv']) b USING (id) WHERE a.filename = b.filename", "[[1,5,5]]")]
    [InlineData("SELECT count(*) FROM (SELECT * FROM (SELECT filename FROM 'sales.csv'))", "[[1]]")]
    [InlineData("SELECT column_type FROM (DESCRIBE 'sales.csv')", """[["BIGINT"],["BIGINT"]]""")]
    public async Task File_HasItsAliasAndItsHiddenName_AsInDuckDb(string query, string expected)
    {
        Write("sales.csv", "id,v\n1,$5\n");

        Assert.Equal(expected, await RowsAsync(query));
    }

    [LongFact]
    public async Task Error_BesideAPlainCall_ShowsTheQueryAsItWasWritten()
    {
        Write("t.csv", "id,v\n1,5\n");

        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync("FROM read_csv($path) WHERE w = 1", "t.csv"));

        Assert.Contains("LINE 1: FROM read_csv($path) WHERE w = 1", failure.Message, StringComparison.Ordinal);
        Assert.Equal(28, failure.Column);
    }

    [LongTheory]
    [InlineData(2)]
    [InlineData(Many)]
    public async Task TotalsRow_IsLeftOut_AndTheFileIsStillDivided(int rows)
    {
        Write("t.csv", $"city,v\n{string.Concat(Enumerable.Repeat("Oslo,1\n", rows))}Total,{rows}\n");

        var table = await AskAsync("SELECT sum(v)::BIGINT FROM 't.csv'");

        Assert.Equal(((long)rows, true), (table.Rows[0][0], table.Plan!.IsSplit));
    }

    [LongTheory]
    [InlineData("24/02/2024", "02/16/24")]
    [InlineData("13-01-24", "infinity")]
    public async Task Dates_InMixedForms_AreShown_ButNotCompared(string usual, string stray)
    {
        Write("t.csv", $"id,v\n1,{usual}\n2,{usual}\n3,{stray}\n");

        var table = await AskAsync("SELECT v FROM 't.csv' ORDER BY id");

        Assert.Equal([usual, usual, stray], table.Rows.Select(row => row[0] as string));
        Assert.Contains($"'{stray}' in line 4", await ErrorAsync("max(v)", "'t.csv'"), StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Parquet_WithWrongBounds_LosesNoRowsUnderAFilter(bool isTime)
    {
        var id = Guid.Parse("01020304-0506-4708-890a-0b0c0d0e0f10");
        DataField field = isTime
            ? new DateTimeDataField("v", DateTimeFormat.Timestamp, true, DateTimeTimeUnit.Micros)
            : new DataField<Guid>("v");
        await using (var file = File.Create(_folder.File("t.parquet")))
        {
            var token = TestContext.Current.CancellationToken;
            await using var writer = await ParquetWriter.CreateAsync(new ParquetSchema(field), file, cancellationToken: token);
            using var group = writer.CreateRowGroup();
            await (isTime
                ? group.WriteAsync<DateTime>(field, new[] { new DateTime(2024, 6, 1, 0, 0, 0, DateTimeKind.Utc) }, cancellationToken: token)
                : group.WriteAsync<Guid>(field, new[] { id }, cancellationToken: token));
        }

        var filter = isTime ? "WHERE v >= '2024-01-01'" : $"WHERE v = '{id}'";
        Assert.Equal(isTime ? "0" : "1", await ValueAsync("count(*)", $"read_parquet('t.parquet', hive_partitioning = false) {filter}"));
        Assert.Equal("1", await ValueAsync("count(*)", $"'t.parquet' {filter}"));
        Assert.Equal("1", await ValueAsync("count(*)", $"read_parquet($path) {filter}", "t.parquet"));
        Assert.Equal(isTime ? "2024-06-01 00:00:00+00" : $"{id}", await ValueAsync("max(v)", "'t.parquet'"));
    }

    [LongFact]
    public async Task FilesOfTwoLayouts_WhoseFirstColumnIsRefused_AreCounted()
    {
        Write("t/0.csv", "day,id\n01/02/2024,1\n");
        Write("t/1.csv", "id,day\n2,03/04/2024\n");

        await new Splitting.SplitAndWhole(cluster, _folder.Path).CompareAsync("SELECT count(*) FROM 't/*.csv'");
        Assert.Equal("2", await ValueAsync("count(*)", "'t/*.csv'"));
        Assert.Contains("dateformat", await ErrorAsync("max(day)", "'t/*.csv'"));
    }

    private static string Repeated(string row) => new StringBuilder().Insert(0, $"{row}\n", Many).ToString();

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder.File(name))!);
        File.WriteAllText(_folder.File(name), text);
    }

    private async Task<string> RowsAsync(string query) => JsonSerializer.Serialize((await AskAsync(query)).Rows);

    private async Task<string?> ValueAsync(string value, string table, string? path = null) =>
        Convert.ToString((await AskAsync($"SELECT ({value})::VARCHAR FROM {table}", path)).Rows[0][0], CultureInfo.InvariantCulture);

    private async Task<string> ErrorAsync(string value, string table, string? path = null) =>
        (await Assert.ThrowsAsync<SqlFailedException>(() => ValueAsync(value, table, path))).Message;

    private Task<SqlTable> AskAsync(string text, string? path = null)
    {
        var query = SqlQuery.FromText(text, path is null ? null : new Dictionary<string, object?> { ["path"] = path });
        query.Folder = _folder.Path;
        return cluster.Client.Sql.QueryAsync(query, TestContext.Current.CancellationToken);
    }
}
