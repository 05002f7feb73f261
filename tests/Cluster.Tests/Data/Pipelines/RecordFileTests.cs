using System.Text;
using Cluster.Data;

namespace Cluster.Tests.Data;

/// <summary>A pipeline must read these files correctly or reject them, and never silently return a wrong value.</summary>
[Collection(nameof(DataCluster))]
public sealed class RecordFileTests(DataCluster cluster) : IDisposable
{
    /// <summary>Enough short rows for a file of several splits.</summary>
    private const int ManyRows = 150_000;
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData("id,name,amount\n1,tea,2.50\n2,jam,1,234.00\n", "Line 3 of {0} has 4 fields; the table has 3 columns. Put quotes")]
    [InlineData("id,amount,name\n1,2.50,tea\n2,3\n", "Line 3 of {0} has 2 fields; the table has 3 columns. Add")]
    [InlineData("id,amount,text\n1,1,ok\n2,1,\"big sale\n3,1,next\n4,1,last\n", "Line 3 of {0} has a quote that is not closed.")]
    [InlineData("id,amount,text\n1,1,\"big sale\n2,1,\"next\n3,1,last\n", "Line 2 of {0} has a quote that is not closed.")]
    [InlineData("id,amount,text\n1,1,ok\n2,1,\"cut o", "Line 3 of {0} has a quote that is not closed.")]
    [InlineData("id,amount,\"text\n1,1,ok\n", "Line 1 of {0} has a quote that is not closed.")]
    [InlineData("id;amount\n1;1.234\n2;2.500\n3;750\n", "in line 2, column 'amount': '1.234' could have a decimal comma or")]
    [InlineData("id,amount\n1,$5\n2,\u20AC5\n", "in line 3, column 'amount': '\u20AC5' has another unit")]
    [InlineData("id,amount\n1,12%\n2,12\n", "in line 3, column 'amount': '12' has another unit")]
    [InlineData("id,amount,AMOUNT\n1,2,3\n", "its columns 'amount' and 'AMOUNT' may both be meant by Amount.")]
    [InlineData("id,amount\n1,2\nTotal,3\n", "in line 3, column 'id': 'Total' is not a valid int. The row looks like totals")]
    public async Task Csv_WhoseMeaningIsUnclear_IsRefused(string content, string message)
    {
        var path = Write("in.csv", content);

        await FailsAsync(cluster.Data.ReadCsv<Sale>(path), message.Replace("{0}", path, StringComparison.Ordinal));
    }

    [LongTheory]
    [InlineData("id,amount\n1,10\n2,-\n3,#DIV/0!\n4,?\n", "10|||")]
    [InlineData("id,amount,\n1,10\n2,9,\n3,8,,\n", "10|9|8")]
    [InlineData("id,amount %,amount\n1,12.5,250\n2,10,400\n", "250|400")]
    [InlineData("id;amount\n1;1.234\n2;2,5\n", "1234|2.5")]
    [InlineData("id\tamount\n1\t1.234\n2\t2,5\n", "1234|2.5")]
    [InlineData("id,amount\n1,\"1,234\"\n2,2.5\n", "1234|2.5")]
    [InlineData("id,amount\n1,12%\n2,0.5%\n", "0.12|0.005")]
    [InlineData("id,amount\n1,$5\n2,\"($1,200.50)\"\n3,7\n", "5|-1200.50|7")]
    [InlineData("id,amount,note\n1,2,\"a\nb\"\n2,3,5\" pipe", "2|3")]
    public async Task Csv_WithNumbersAsPeopleWriteThem_IsRead(string content, string amounts) => Assert.Equal(
        amounts,
        string.Join('|', (await cluster.Data.ReadCsv<Sale>(Write("in.csv", content)).ToListAsync(Ended)).Select(row => $"{row.Amount}")));

    [LongFact]
    public async Task OpenQuote_InALargeFile_IsNamedByItsLine()
    {
        var path = Write("in.csv", $"id,amount,text\n{Rows("1,1,\"a\nb\"\n", 40_000)}2,1,\"open\n{Rows("3,1,c\n", ManyRows)}");

        await FailsAsync(cluster.Data.ReadCsv<Sale>(path), $"Line 80002 of {path} has a quote that is not closed.");
    }

    [LongFact]
    public async Task Dates_FollowTheirColumnOrTheOption_InEverySplit()
    {
        var unclear = Write("unclear.csv", "id,at\n1,01/02/2024\n");
        var large = Write("large.csv", $"id,at\n{Rows("1,01/02/2024\n", 20_000)}2,15/01/2024\n{Rows("1,01/02/2024\n", ManyRows)}");

        Assert.Equal(
            [new DateTime(2024, 1, 15), new DateTime(2024, 2, 1)],
            await cluster.Data.ReadCsv<Visit>(large).Select(visit => visit.At).Distinct().ToListAsync(Ended));
        Assert.Equal(
            new DateTime(2024, 2, 1), (await cluster.Data.ReadCsv<Visit>(unclear, new() { DayFirst = true }).ToListAsync(Ended))[0].At);
        Assert.Equal(
            new DateTime(2024, 1, 2), (await cluster.Data.ReadCsv<Visit>(unclear, new() { DayFirst = false }).ToListAsync(Ended))[0].At);
        await FailsAsync(
            cluster.Data.ReadCsv<Visit>(unclear), "'01/02/2024' could have the day or the month first. Set DayFirst");
        await FailsAsync(
            cluster.Data.ReadCsv<Visit>(large, new() { DayFirst = false }), "in line 20,002, column 'at': '15/01/2024' is not a date");
        await FailsAsync(
            cluster.Data.ReadCsv<Visit>(Write("mixed.csv", "id,at\n1,15/01/2024\n2,01/15/2024\n3,01/02/2024\n")), "Set DayFirst");
    }

    /// <summary>This test can fail only if the local time zone is not UTC, for example with TZ=Europe/Berlin.</summary>
    [LongFact]
    public async Task Times_DoNotDependOnTheSilosZone()
    {
        string[] times = ["2024-06-01T10:00:00+02:00", "2024-06-01T09:00:00Z", "2024-06-01T09:30:00"];
        var csv = Write("in.csv", $"at,zoned\n{string.Concat(times.Select(time => $"{time},{time}\n"))}");
        var json = Write("in.jsonl", string.Concat(times.Select(time => $$"""{"at":"{{time}}","zoned":"{{time}}"}{{'\n'}}""")));
        var parquet = _folder.File("out.parquet");
        await cluster.Data.ReadCsv<Moment>(csv).WriteParquetAsync(parquet, Ended);

        foreach (var moments in new[] { cluster.Data.ReadCsv<Moment>(csv), cluster.Data.ReadJson<Moment>(json) })
        {
            Assert.Equal(
                ["08:00Z 10:00+02:00", "09:00Z 09:00+00:00", "09:30 09:30+00:00"],
                (await moments.OrderBy(moment => moment.At).ToListAsync(Ended))
                    .Select(moment => $"{moment.At:HH:mmK} {moment.Zoned:HH:mmK}"));
        }

        Assert.Equal(
            ["08:00 08:00", "09:00 09:00", "09:30 09:30"],
            (await cluster.Data.ReadParquet<Moment>(parquet).ToListAsync(Ended))
                .Select(moment => $"{moment.At:HH:mm} {moment.Zoned:HH:mm}"));
    }

    [LongFact]
    public async Task Folder_IsOneTable_WhateverTheOrderOfColumns_WithoutWhatProgramsLeftInIt()
    {
        Write("csv/a.csv", "id,amount\n1,5\n");
        Write("csv/b.csv", "amount;id\r\n6;2\r\n");
        Write("json/a.jsonl", """{"amount":5,"id":1}""");
        Directory.CreateDirectory(_folder.File("parquet/_temporary/0"));
        File.Copy(Sample("duckdb-snappy.parquet"), _folder.File("parquet/part-0.parquet"));
        File.Copy(Sample("duckdb-snappy.parquet"), _folder.File("parquet/_temporary/0/part-0.parquet"));
        foreach (var name in new[] { ".ipynb_checkpoints/a.csv", "_temporary/0/a.csv", "_SUCCESS", "~$a.xlsx" })
        {
            Write($"csv/{name}", "id,amount\n9,9\n");
            Write($"json/{name}", """{"id":9}""");
        }

        Assert.Equal([new(1, 5), new(2, 6)], await cluster.Data.ReadCsv<Sale>(_folder.File("csv")).ToListAsync(Ended));
        Assert.Equal([new(1, 5)], await cluster.Data.ReadJson<Sale>(_folder.File("json")).ToListAsync(Ended));
        Assert.Equal(300, await cluster.Data.ReadParquet<Key>(_folder.File("parquet")).CountAsync(Ended));
        Assert.Equal([new(9, 9)], await cluster.Data.ReadCsv<Sale>(_folder.File("csv/_SUCCESS")).ToListAsync(Ended));
    }

    [LongFact]
    public async Task HiveFolders_GiveThePropertiesThatFilesLack()
    {
        const string First = "id=x/year=2023/home_town=S%C3%A3o%20Paulo";
        const string Second = "id=x/year=2024/home_town=__HIVE_DEFAULT_PARTITION__";
        foreach (var folder in new[] { First, Second })
        {
            Write($"{folder}/a.csv", "id\n0\n");
            Write($"{folder}/a.jsonl", """{"id":0}""");
            File.Copy(Sample("duckdb-snappy.parquet"), _folder.File($"{folder}/a.parquet"));
        }

        Yearly[] expected = [new(0, 2023, "S\u00E3o Paulo"), new(0, 2024, null)];
        Assert.Equal(expected, await cluster.Data.ReadCsv<Yearly>(_folder.File("**/*.csv")).ToListAsync(Ended));
        Assert.Equal(expected, await cluster.Data.ReadJson<Yearly>(_folder.File("**/*.jsonl")).ToListAsync(Ended));
        Assert.Equal(
            expected, await cluster.Data.ReadParquet<Yearly>(_folder.File("**/*.parquet")).Where(row => row.Id == 0).ToListAsync(Ended));
        await FailsAsync(
            cluster.Data.ReadJson<Yearly>(Write("year=soon/b.json", """{"id":0}""")), "in its folder year=: 'soon' is not a valid int.");
    }

    [LongFact]
    public async Task TotalsRows_ThatEqualTheirRows_AreLeftOut_InEverySplit()
    {
        var half = Rows("some tea and jam,1\n", ManyRows);
        Write("a.csv", $"Sales\nname,amount\nTotal,7\n{half}Subtotal,{ManyRows + 7}\n{half}Grand Total,{(2 * ManyRows) + 7}\n\n");
        Write("b.csv", "name,amount\ntea,1\nTotal,5\n");

        var labeled = cluster.Data.ReadCsv<Named>(_folder.File("*.csv")).Where(row => row.Amount > 1);

        Assert.Equal([new("Total", 7), new("Total", 5)], await labeled.ToListAsync(Ended));
    }

    [LongFact]
    public async Task Quote_ThatSwallowsRows_IsRefused_UntilQuotingIsSet()
    {
        var path = Write("in.tsv", "id\tname\n1\t\"good\n2\tbad\n3\tat 5\"\n4\tfine\n");

        await FailsAsync(cluster.Data.ReadCsv<Town>(path), $"Line 2 of {path} opens a quote", "Quoting in CsvOptions");
        Assert.Equal(
            [new(1, "\"good"), new(2, "bad"), new(3, "at 5\""), new(4, "fine")],
            await cluster.Data.ReadCsv<Town>(path, new() { Quoting = false }).ToListAsync(Ended));
        Assert.Equal(2, await cluster.Data.ReadCsv<Town>(path, new() { Quoting = true }).CountAsync(Ended));
    }

    [LongFact]
    public async Task Durations_Times_AndYesOrNo_AreReadAsPeopleReadThem()
    {
        Shift[] expected = [new(TimeSpan.FromHours(24), new(22, 0), true), new(new(37, 15, 0), new(0, 30), false)];
        var csv = Write("in.csv", "took,end,paid\n24:00:00,10:00 PM,Y\n37:15:00,12:30 AM,n\n");
        var json = Write("in.jsonl", """{"took":"24:00:00","end":"22:00:00","paid":true}""");

        Assert.Equal(expected, await cluster.Data.ReadCsv<Shift>(csv).ToListAsync(Ended));
        Assert.Equal(expected[..1], await cluster.Data.ReadJson<Shift>(json).ToListAsync(Ended));
        await FailsAsync(cluster.Data.ReadCsv<Shift>(Write("bare.csv", "took,end,paid\n45,22:00,Y\n")), "'45' is not a valid TimeSpan");
    }

    [LongFact]
    public async Task Workbook_IsReadAsCsv_SheetBySheet()
    {
        var path = Sample("openpyxl.xlsx");
        var sales = cluster.Data.ReadCsv<Sold>(path, new CsvOptions { Separator = ';', DecimalComma = true, Sheet = "Sales" });
        var towns = cluster.Data.ReadCsv<Town>(path, new CsvOptions { Sheet = "Towns" });

        Assert.Equal(
            [new(1, "K\u00F6ln, \"Altstadt\"\nNord", 1.234m, new DateOnly(2024, 2, 1)), new Sold(2, null, null, new DateOnly(2024, 1, 15))],
            await sales.ToListAsync(Ended));
        Assert.Equal(["Bern"], await sales.Join(towns, sale => sale.Id, town => town.Id, (_, town) => town.Name).ToListAsync(Ended));
        await FailsAsync(cluster.Data.ReadCsv<Sold>(path), "'Towns'", "Use Sheet in CsvOptions");
        await FailsAsync(cluster.Data.ReadCsv<Town>(path, new CsvOptions { Sheet = "Cities" }), "has no sheet 'Cities'");
        await FailsAsync(cluster.Data.ReadText(path), "is not utf-8 text");

        File.WriteAllBytes(_folder.File("cut.xlsx"), File.ReadAllBytes(path)[..^100]);
        await FailsAsync(cluster.Data.ReadCsv<Town>(_folder.File("cut.xlsx")), "cut.xlsx cannot be read as an Excel workbook");
    }

    [LongFact]
    public async Task Zstd_IsDecompressed_AndNoticedWhenCutOff()
    {
        var whole = File.ReadAllBytes(Sample("sales.csv.zst"));
        File.WriteAllBytes(_folder.File("cut.zst"), whole[..^5]);

        Assert.Equal(
            Enumerable.Range(0, 2000).Select(id => new Sale(id, id % 7)),
            await cluster.Data.ReadCsv<Sale>(Sample("sales.csv.zst")).ToListAsync(Ended));
        Assert.Equal(2001, (await cluster.Data.WordCountAsync(new() { Paths = [Sample("sales.csv.zst")] }, null, Ended)).Total);
        await FailsAsync(cluster.Data.ReadCsv<Sale>(_folder.File("cut.zst")), "cut.zst is damaged, or was cut off");
    }

    [LongFact]
    public async Task Parquet_WithLz4_IsReadIfRaw_AndRefusedInHadoopsFrames()
    {
        var raw = _folder.File("raw.parquet");
        await Parquet.Serialization.ParquetSerializer.SerializeAsync(
            Enumerable.Range(0, 100).Select(id => new Settable { Id = id }),
            raw,
            new Parquet.ParquetOptions { CompressionMethod = Parquet.CompressionMethod.LZ4 },
            cancellationToken: Ended);

        Assert.Equal(Enumerable.Range(0, 100), await cluster.Data.ReadParquet<Key>(raw).Select(key => (int)key.Id).ToListAsync(Ended));
        await FailsAsync(cluster.Data.ReadParquet<Key>(Sample("datafusion-hadoop-lz4.parquet")), "is compressed with Hadoop's LZ4");
    }

    [LongTheory]
    [InlineData("{\"id\":1,\"amount\":5}\n\n{\"id\":2}")]
    [InlineData("[{\"id\":1,\"amount\":5},{\"id\":2}]")]
    [InlineData("[\n{\"id\":1,\"amount\":5},\n{\"id\":2}\n]\n")]
    [InlineData("\r\n[\r\n  {\r\n    \"id\": 1,\r\n    \"amount\": 5\r\n  }, { \"id\": 2,\r\n\"other\": [{}, \"]\"] } ]")]
    [InlineData("{\n \"id\": 1,\n \"amount\": 5\n}\n{\n \"id\": 2\n}\n")]
    [InlineData("[{\"id\":1,\"amount\":5}]\n[]\n[{\"id\":2}]\n")]
    public async Task Json_AsLinesOrAsADocument_YieldsTheSameRecords(string content)
    {
        Write("a.json", content);
        Write("blank.json", " \n");
        Write("empty.json", "");

        Assert.Equal([new(1, 5), new(2, null)], await cluster.Data.ReadJson<Sale>(_folder.Path).ToListAsync(Ended));
    }

    [LongFact]
    public async Task JsonArray_OfManyChunks_IsReadWhole_AndItsFaultsAreNamed()
    {
        var start = $"[\n{Rows("{\n \"id\": 1\n},\n", ManyRows)}";
        var line = (3 * ManyRows) + 2;

        Assert.Equal(ManyRows + 1, await cluster.Data.ReadJson<Sale>(Write("a.json", start + "{\"id\":2}]")).CountAsync(Ended));
        await FailsAsync(cluster.Data.ReadJson<Sale>(Write("b.json", start + "{\"id\":2}")), $"in line {line:N0}: ", "was cut off");
        await FailsAsync(cluster.Data.ReadJson<Sale>(Write("c.json", start + "{\n\"id\":\"x\"}]")), $"in line {line + 1:N0}, at id: ");
    }

    [LongFact]
    public async Task Json_WithoutARequiredField_IsRefused()
    {
        var path = Write("snake.jsonl", "{\"user_id\":7,\"name\":\"tea\",\"amount\":2.5}\n{\"user_id\":8,\"name\":\"jam\"}\n");

        Assert.Equal([new(7), new(8)], await cluster.Data.ReadJson<User>(path).ToListAsync(Ended));
        await FailsAsync(
            cluster.Data.ReadJson<Bought>(path), $"{path} does not fit Bought in line 2: There is no field for Amount. Make the");
    }

    private static string Rows(string row, int count) => new StringBuilder().Insert(0, row, count).ToString();

    private static string Sample(string name) => Path.Combine(Repository.Root, "tests", "data", "pipelines", name);

    private static async Task FailsAsync<T>(Dataset<T> data, params string[] parts)
    {
        var error = await Assert.ThrowsAsync<JobFailedException>(() => data.CountAsync(Ended));
        Assert.All(parts, part => Assert.True(error.Message.Contains(part, StringComparison.Ordinal), error.Message));
    }

    private string Write(string name, string content)
    {
        var path = _folder.File(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
        return path;
    }

    private sealed record Sale(int Id, decimal? Amount);

    private sealed record Visit(int Id, DateTime At);

    private sealed record Moment(DateTime At, DateTimeOffset Zoned);

    private sealed record Key(long Id);

    private sealed record Yearly(long Id, int Year, string? HomeTown);

    private sealed record Named(string Name, decimal Amount);

    private sealed record Sold(int Id, string? Town, decimal? Price, DateOnly Day);

    private sealed record Shift(TimeSpan Took, TimeOnly End, bool Paid);

    private sealed record Town(int Id, string Name);

    private sealed record User(long UserId);

    private sealed record Bought(long UserId, string Name, decimal Amount);

    private sealed class Settable
    {
        public long Id { get; set; }
    }
}
