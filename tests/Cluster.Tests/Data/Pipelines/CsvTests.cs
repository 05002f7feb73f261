using System.Text;
using Cluster.Data;

namespace Cluster.Tests.Data;

/// <summary>CSV files as people and spreadsheets save them, read and written by pipelines.</summary>
[Collection(nameof(DataCluster))]
public sealed class CsvTests(DataCluster cluster) : IDisposable
{
    private static readonly Sale[] Sales =
    [
        new(1, "Köln", 3, 1234.5m, new DateTime(2024, 12, 31)),
        new(2, "New \"York\"; NY", null, 0.25m, new DateTime(2024, 1, 2)),
        new(3, "", 7, -10m, new DateTime(2023, 5, 6)),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-csv-").FullName;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    public static TheoryData<string, string> Files() => new()
    {
        {
            "plain",
            "Id,City,Quantity,Price,Day\n1,Köln,3,1234.5,2024-12-31\n2,\"New \"\"York\"\"; NY\",,0.25,2024-01-02\n3,,7,-10,2023-05-06\n"
        },
        {
            "german",
            "ID;Quantity;CITY;day;Price\r\n1;3;Köln;31.12.2024;1.234,50\r\n2;;\"New \"\"York\"\"; NY\";2.1.2024;0,25\r\n"
            + "3;7;;6.5.2023;-10,00\r\n"
        },
        {
            "tabs, empty rows and more columns",
            "id\tcity\tnote\tquantity\tprice\tday\n\n1\tKöln\tx\t3\t1234.5\t2024-12-31\n\t\t\t\t\t\n2\t\"New \"\"York\"\"; "
            + "NY\"\t\tNA\t.25\t2024-01-02 00:00:00\n3\t\t\t 7 \t-10\t2023/05/06"
        },
        {
            "spaces and signs",
            "Id, City, Quantity, Price, Day\n1, Köln , 3, 1234.5, 2024-12-31\n2, \"New \"\"York\"\"; NY\", n/a, 0.25, 2024-01-02\n"
            + "3, , 7, (10), 2023-05-06\n"
        },
        {
            "signs behind",
            "Id\tCity\tQuantity\tPrice\tDay\n1\tKöln\t3\t1234.5\t2024-12-31\n2\t\"New \"\"York\"\"; NY\"\t\t0.25\t2024-01-02\n"
            + "3\t\t7\t10.00-\t2023-05-06\n"
        },
        {
            "title above",
            "Sales report;;;;\nsep=;\nI d;City;Quan_tity;PRICE;\"Day\"\n1;Köln;3;1 234,5;2024-12-31\n2;\"New \"\"York\"\"; "
            + "NY\";-;0,25;2024-01-02T00:00:00\n3;;7;\u221210;2023-05-06\n"
        },
    };

    [LongTheory]
    [MemberData(nameof(Files))]
    public async Task Files_AsPeopleSaveThem_YieldTheSameRecords(string name, string content)
    {
        var path = Path.Combine(_folder, "sales.csv");
        foreach (var encoding in new Encoding[] { new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode })
        {
            await File.WriteAllTextAsync(path, content, encoding, Ended);
            var read = await cluster.Data.ReadCsv<Sale>(path).ToListAsync(Ended);
            Assert.True(Sales.SequenceEqual(read), $"{name} in {encoding.WebName}: {string.Join(' ', read)}");
        }
    }

    [LongFact]
    public async Task Columns_WithoutTitles_ComeInTheOrderOfTheProperties()
    {
        var path = Write("1;Köln;3;1,5;31.12.2024\n2;Bern;;2;1.1.2024\n");

        Assert.Equal(
            [new Sale(1, "Köln", 3, 1.5m, new DateTime(2024, 12, 31)), new Sale(2, "Bern", null, 2, new DateTime(2024, 1, 1))],
            await cluster.Data.ReadCsv<Sale>(path, new CsvOptions { HasHeader = false }).ToListAsync(Ended));
    }

    [LongTheory]
    [InlineData("x;Köln;3;1;31.12.2024\n", "in line 1, column")]
    [InlineData("1;5\" pipe;3;1;soon\n2;7\" pipe;3;1;31.12.2024\n", "in line 1, column 5")]
    public async Task FirstRow_WithoutTitles_IsNamedWhenItDoesNotFit(string content, string message)
    {
        var data = cluster.Data.ReadCsv<Sale>(Write(content), new CsvOptions { HasHeader = false });

        Assert.Contains(
            message, (await Assert.ThrowsAsync<JobFailedException>(() => data.ToListAsync(Ended))).Message, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData(
        "Id,City,Quantity,Price,Day\n1,a,3,1,2024-12-31\n2,b,many,1,2024-12-31\n",
        "in line 3, column 'Quantity': 'many' is not a valid int.")]
    [InlineData("Id,City,Quantity,Price,Day\n1,a,3,,2024-12-31\n",
        "in line 2, column 'Price': the value is missing. Make the property decimal? if it may be.")]
    [InlineData("Id;City;Quantity;Price;Day\n1;a;3;1.234;2024-12-31\n",
        "in line 2, column 'Price': '1.234' could have a decimal comma or a decimal point. Set DecimalComma in CsvOptions.")]
    [InlineData("Id,City,Quantity,Price,Day\n1,a,3,1,01/02/2024\n", "column 'Day': '01/02/2024' could have the day")]
    [InlineData(
        "Id,City,Quantity,Price,Day\n1,a,3,1,soon\n", "column 'Day': 'soon' is not a valid DateTime. Dates are read as 2024-12-31,")]
    [InlineData(
        "Id,City,Quantity,Price,Day\n1,\"a\nb\",x,1,2024-12-31\n1,a,x,1,2024-12-31\n",
        "in line 2, column 'Quantity': 'x' is not a valid int.")]
    [InlineData("Id,Town,Quantity,Price,Day\n1,a,3,1,2024-12-31\n",
        "none of its first rows has a header for City. The headers are: Id, Town, Quantity, Price, Day.")]
    [InlineData("Id,City,Quantity,Price,Day\n1,5\" pipe,3,1,2024-12-31\n2,7\" pipe,3,#REF!,2024-12-31\n",
        "in line 3, column 'Price': '#REF!' is not a valid decimal. It is the error of a formula.")]
    public async Task Value_ThatDoesNotFit_NamesFileLineAndColumn(string content, string message)
    {
        var path = Write(content);

        var error = await Assert.ThrowsAsync<JobFailedException>(() => cluster.Data.ReadCsv<Sale>(path).ToListAsync(Ended));

        Assert.Contains($"The input file {path} does not fit Sale", error.Message, StringComparison.Ordinal);
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task DecimalComma_Said_SettlesWhatMayBeBoth()
    {
        var path = Write("Value\n\"1.234\"\n\"(1,234)\"\n");

        Assert.Contains(
            "'(1,234)' could have",
            (await Assert.ThrowsAsync<JobFailedException>(() => cluster.Data.ReadCsv<Number>(path).ToListAsync(Ended))).Message,
            StringComparison.Ordinal);
        Assert.Equal([1234m, -1.234m], await Read(true));
        Assert.Equal([1.234m, -1234m], await Read(false));

        async Task<IEnumerable<decimal>> Read(bool decimalComma) =>
            (await cluster.Data.ReadCsv<Number>(path, new CsvOptions { DecimalComma = decimalComma }).ToListAsync(Ended))
                .Select(number => number.Value);
    }

    [LongFact]
    public async Task LargeFile_IsReadInParts_AndSaysWhereSomethingIsWrong()
    {
        const int Lines = 150_000;
        var path = Path.Combine(_folder, "large.csv");
        await File.WriteAllLinesAsync(
            path,
            Enumerable.Range(0, Lines).Select(id => $"{id},\"town {id % 100}\",{id % 7},1.5,2024-12-31")
                .Prepend("Id,City,Quantity,Price,Day"),
            Ended);
        var data = cluster.Data.ReadCsv<Sale>(path);

        Assert.Equal(
            Enumerable.Range(0, Lines).Sum(id => (long)id),
            (await data.GroupBy(_ => 0).Select(all => all.Sum(sale => sale.Id)).ToListAsync(Ended))[0]);

        var good = await File.ReadAllTextAsync(path, Ended);
        await File.WriteAllTextAsync(path, good + "x,a,1,1,2024-12-31\n", Ended);
        var wrong = await Assert.ThrowsAsync<JobFailedException>(() => data.CountAsync(Ended));
        await File.WriteAllTextAsync(path, good + "1,\"a\nb\",1,1,2024-12-31\n", Ended);
        var broken = await Assert.ThrowsAsync<JobFailedException>(() => data.Where(sale => sale.Id < 0).CountAsync(Ended));

        Assert.Contains($"in line {Lines + 2:N0}, column 'Id': 'x' is not a valid int.", wrong.Message, StringComparison.Ordinal);
        Assert.Contains("Set HasLineBreaks in CsvOptions", broken.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Results_WrittenToFiles_AreReadAgain()
    {
        var sales = cluster.Data.ReadCsv<Sale>(Write(
            "Id,City,Quantity,Price,Day\n1,Köln,3,1234.5,2024-12-31\n2,\"New \"\"York\"\"; NY\",,0.25,2024-01-02\n3,,7,-10,2023-05-06\n"));
        var (csv, json) = (Path.Combine(_folder, "out.csv"), Path.Combine(_folder, "out.jsonl"));

        var written = await sales.OrderByDescending(sale => sale.Id).WriteCsvAsync(csv, Ended);
        await sales.OrderByDescending(sale => sale.Id).WriteJsonAsync(json, Ended);

        Assert.Equal(3, written.Total);
        Assert.Equal(
            "Id,City,Quantity,Price,Day\n3,\"\",7,-10,2023-05-06T00:00:00\n"
            + "2,\"New \"\"York\"\"; NY\",,0.25,2024-01-02T00:00:00\n1,Köln,3,1234.5,2024-12-31T00:00:00\n",
            await File.ReadAllTextAsync(csv, Ended));
        Assert.StartsWith(
            "{\"Id\":3,\"City\":\"\",\"Quantity\":7,\"Price\":-10,\"Day\":\"2023-05-06T00:00:00\"}\n",
            await File.ReadAllTextAsync(json, Ended),
            StringComparison.Ordinal);
        Assert.Equal(Sales.Reverse(), await cluster.Data.ReadCsv<Sale>(csv).ToListAsync(Ended));
        Assert.Equal(Sales.Reverse(), await cluster.Data.ReadJson<Sale>(json).ToListAsync(Ended));
    }

    [LongFact]
    public async Task Result_OfNestedRecords_DoesNotFitIntoCsv_AndIsRefused_BeforeAnythingStarts()
    {
        var data = cluster.Data.ReadText(Write("a\n")).Select(line => new { Line = line, Parts = line.Split(' ') });

        var error = await Assert.ThrowsAsync<ArgumentException>(() => data.WriteCsvAsync(Path.Combine(_folder, "out.csv"), Ended));

        Assert.Contains("its property Parts has several values", error.Message, StringComparison.Ordinal);
    }

    private string Write(string content)
    {
        var path = Path.Combine(_folder, "in.csv");
        File.WriteAllText(path, content);
        return path;
    }

    private sealed record Sale(int Id, string City, int? Quantity, decimal Price, DateTime Day);

    private sealed record Number(decimal Value);
}
