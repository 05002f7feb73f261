using System.Text;
using Cluster.Sql;
using Cluster.Tests.Formats;

namespace Cluster.Tests.Sql;

/// <summary>Tests real-world CSV variants, on silos that split tables whenever possible.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class SavedCsvTests(SplittingCluster cluster) : IDisposable
{
    private const string German = "city;zip;amount;units\nKöln;050;1.234,5;1.200\nNA;007;-20,25;\nOslo;123;99,5;7\n";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData("city,zip,amount,units\nKöln,050,1234.5,1200\nNA,007,-20.25,\nOslo,123,99.5,7\n")]
    [InlineData("city,zip,amount,units\nKöln,050,\"1,234.5\",\"1,200\"\nNA,007,(20.25),n/a\nOslo,123,99.5,7\n")]
    [InlineData("Sales,,,\nby city,,,\ncity,zip,amount,units\nKöln,050,1234.5,1200\nNA,007,-20.25,\nOslo,123,99.5,7\n")]
    [InlineData("city,zip,amount,units\nKöln,050,1234.5,1200\nNA,007,-20.25,\nOslo,123,99.5,7\n,,,\n")]
    [InlineData("city,zip,amount,units\r\nKöln,050,1234.5,1200\nNA,007,-20.25,\r\nOslo,123,99.5,7")]
    [InlineData("city, zip, amount, units\nKöln, 050, 1234.5, 1200\nNA, 007, -20.25, \nOslo, 123, 99.5, 7\n")]
    [InlineData(German)]
    [InlineData(German, "utf-16")]
    public async Task File_InAnyForm_GivesTheSameRows(string text, string encoding = "utf-8")
    {
        File.WriteAllText(_folder.File("sales.csv"), text, Encoding.GetEncoding(encoding));

        var table = await AskAsync("FROM 'sales.csv' ORDER BY amount");

        Assert.Equal([["NA", "007", -20.25, null], ["Oslo", "123", 99.5, 7L], ["Köln", "050", 1234.5, 1200L]], table.Rows);
    }

    [LongFact]
    public async Task Files_OfDifferentForms_AreOneTable_AlsoBesideATableThatIsDivided()
    {
        Directory.CreateDirectory(_folder.File("sales"));
        File.WriteAllText(_folder.File("sales/a.csv"), "city,zip,amount,units\nRome,001,0.25,1\n");
        File.WriteAllText(_folder.File("sales/b [1].csv"), German);
        File.WriteAllLines(_folder.File("visits.csv"), ["id,city", .. Enumerable.Range(0, 100).Select(id => $"{id},Oslo")]);

        Assert.Equal(1314.0, (await AskAsync("SELECT sum(amount) FROM 'sales'")).Rows[0][0]);
        Assert.Equal(9950.0, (await AskAsync("SELECT sum(amount) FROM 'visits.csv' JOIN 'sales/*.csv' USING (city)")).Rows[0][0]);
    }

    [LongFact]
    public async Task File_WithMarkersOfMissingValues_IsReadInPlace_AndKeepsItsPartitions()
    {
        Directory.CreateDirectory(_folder.File("year=2023"));
        File.WriteAllText(_folder.File("year=2023/a.csv"), "country,amount\nNA,5\nDE,NA\n");

        var table = await AskAsync("FROM 'year=*/*.csv' ORDER BY country");

        Assert.Equal([["DE", null, 2023L], ["NA", 5L, 2023L]], table.Rows);
        Assert.True(table.Plan!.IsSplit, table.Plan.Reason);
    }

    [LongFact]
    public async Task Texts_ThatOnlyLookLikeNumbers_StayAsTheyAre()
    {
        File.WriteAllText(_folder.File("hosts.csv"),
            "address,load,id,note\n192.168.100.200,1.125,9007199254740993,\"a \"\"b\"\"\nc\"\n192.168.100.201,NA,1,x\n");

        Assert.Equal(
            ["192.168.100.200", 1.125, 9007199254740993L, "a \"b\"\nc"], (await AskAsync("FROM 'hosts.csv' ORDER BY address")).Rows[0]);
    }

    [LongTheory]
    [InlineData("city;units\nOslo;1,200\nRome;7\n", "Column 'units' has '1,200' in line 2 of sales.csv")]
    [InlineData(German, "Line 2 of sales.csv is not utf-8 text")]
    [InlineData("city;amount;units\nOslo;1,5;1\nRome;2,5;2\nas of May\n", "Line 4 of sales.csv has 1 field")]
    public async Task File_ThatNeedsAGuess_IsRefusedWithTheCause(string text, string cause)
    {
        File.WriteAllText(_folder.File("sales.csv"), text, Encoding.Latin1);

        Assert.Contains(cause, (await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync("FROM 'sales.csv'"))).Message);
    }

    [LongTheory]
    [InlineData("csv", "n\n1\n2\n")]
    [InlineData("jsonl", "{\"n\":1}\n{\"n\":2}\n")]
    public async Task CompressedFile_ThatIsCutOff_FailsADividedQuery(string ending, string text)
    {
        var whole = Packed.Gzip(Encoding.UTF8.GetBytes(text));
        foreach (var number in Enumerable.Range(10, 40))
            File.WriteAllBytes(_folder.File($"{number}.{ending}.gz"), whole);
        var query = $"SELECT sum(n)::INT FROM '*.{ending}.gz'";
        var table = await AskAsync(query);
        Assert.Equal((120, true), (table.Rows[0][0], table.Plan!.IsSplit));

        // The file is beyond those that are sampled.
        File.WriteAllBytes(_folder.File($"49.{ending}.gz"), [.. whole, .. whole[..5]]);

        Assert.Contains($"49.{ending}.gz is damaged", (await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync(query))).Message);
    }

    [LongFact]
    public async Task CompressedFile_ThatIsCutOff_IsRefusedUnderAFileUrl()
    {
        var whole = Packed.Gzip(Encoding.UTF8.GetBytes(string.Join('\n', Enumerable.Range(1, 50_000))));
        var query = $"SELECT count(*)::INT FROM '{new Uri(_folder.File("numbers.csv.gz")).AbsoluteUri}'";
        File.WriteAllBytes(_folder.File("numbers.csv.gz"), whole);
        Assert.Equal(50_000, (await AskAsync(query)).Rows[0][0]);

        File.WriteAllBytes(_folder.File("numbers.csv.gz"), whole[..(whole.Length / 2)]);

        Assert.Contains("numbers.csv.gz is damaged", (await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync(query))).Message);
    }

    [LongTheory]
    [InlineData("csv", "city\nKöln\n")]
    [InlineData("json", "{\"city\":\"Köln\"}\n")]
    public async Task File_InAnotherEncoding_KeepsItsNameAndPartitions(string ending, string text)
    {
        Directory.CreateDirectory(_folder.File("year=2023"));
        Directory.CreateDirectory(_folder.File("year=2024"));
        File.WriteAllText(_folder.File($"year=2023/a.{ending}"), text, Encoding.Latin1);
        File.WriteAllText(_folder.File($"year=2024/a.{ending}"), text, Encoding.UTF8);

        foreach (var option in new[] { "encoding = 'cp1252'", "ENCODING := 'latin-1'" })
        {
            var table = await AskAsync(
                $"SELECT city, year, parse_path(filename)[-2:] FROM read_{ending}('*/a.{ending}', {option}) ORDER BY 2");

            Assert.Equal(
                [$"Köln 2023 year=2023,a.{ending}", $"Köln 2024 year=2024,a.{ending}"],
                table.Rows.Select(row => $"{row[0]} {row[1]} {string.Join(',', (IEnumerable<object>)row[2]!)}"));
        }
    }

    [LongFact]
    public async Task Encoding_BesideOtherOptions_IsApplied()
    {
        File.WriteAllBytes(_folder.File("a.csv"), Encoding.Unicode.GetBytes("city\nKöln\n"));

        Assert.Equal("Köln", (await AskAsync("FROM read_csv('a.csv', header = true, encoding = 'utf-16')")).Rows[0][0]);
    }

    private Task<SqlTable> AskAsync(string text)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = _folder.Path;
        return cluster.Client.Sql.QueryAsync(query, TestContext.Current.CancellationToken);
    }
}
