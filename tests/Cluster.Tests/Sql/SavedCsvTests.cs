using System.Text;
using Cluster.Sql;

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
    [InlineData(German, "sales.csv, line 2: the text is not UTF-8")]
    [InlineData("city;amount;units\nOslo;1,5;1\nRome;2,5;2\nas of May\n", "Line 4 of sales.csv has 1 field")]
    public async Task File_ThatNeedsAGuess_IsRefusedWithTheCause(string text, string cause)
    {
        File.WriteAllText(_folder.File("sales.csv"), text, Encoding.Latin1);

        Assert.Contains(cause, (await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync("FROM 'sales.csv'"))).Message);
    }

    private Task<SqlTable> AskAsync(string text)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = _folder.Path;
        return cluster.Client.Sql.QueryAsync(query, TestContext.Current.CancellationToken);
    }
}
