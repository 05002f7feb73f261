using Cluster.Formats;

namespace Cluster.Tests.Formats;

/// <summary>Tests how all table readers interpret column, folder and file names.</summary>
public sealed class TableNamesTests
{
    [Theory]
    [InlineData("Margin", "margin %|margin", 1)]
    [InlineData("Margin", "margin|Margin", 1)]
    [InlineData("Margin", "id|margin %", 1)]
    [InlineData("UserId", "user_id|name", 0)]
    [InlineData("UnitPrice", "unit price %|unit_price", 1)]
    [InlineData("Id", "ID|id| Id ", 2)]
    [InlineData("_", "%|#", -1)]
    [InlineData("Amount", "id|amounts", -1)]
    public void Column_AmongSimilarNames_IsTheClosest(string name, string columns, int expected) =>
        Assert.Equal(expected, ColumnNames.IndexOf(name, columns.Split('|')));

    [Theory]
    [InlineData("user_id|user id", "'user_id' and 'user id' may both be meant by UserId")]
    [InlineData("UserId|UserId", "two columns named 'UserId'")]
    public void Column_WithAnEqualRival_IsAnError(string columns, string expected) =>
        Assert.Contains(expected, Assert.Throws<TableException>(() => ColumnNames.IndexOf("UserId", columns.Split('|'))).Message);

    [Fact]
    public void HivePartitions_OfAPath_AreItsFoldersUnescaped() => Assert.Equal(
        [new("year", "2024"), new("city", "S\u00E3o Paulo/a+b=100%"), new("a", null), new("b", null), new HivePartition("c", "")],
        HivePartitions.Of("/t/year=2024/city=S%C3%A3o%20Paulo%2Fa+b%3D100%/a=__HIVE_DEFAULT_PARTITION__/b=NULL/c=/=x/year=1/d=1.csv"));

    [Theory]
    [InlineData("/t", "/t/a/b.csv", true)]
    [InlineData("/t/", "/t/_2024.csv", true)]
    [InlineData("/t", "/t/_day=1/a.csv", true)]
    [InlineData("/t", "/t/.ipynb_checkpoints/a.csv", false)]
    [InlineData("/t", "/t/_temporary/0/a.parquet", false)]
    [InlineData("/t", "/t/_SUCCESS", false)]
    [InlineData("/t", "/t/~$book.xlsx", false)]
    [InlineData("./t", "t/.a.csv", false)]
    [InlineData("/t/**/*.parquet", "/t/_temporary/0/a.parquet", false)]
    [InlineData("/t/*/_temporary/*.csv", "/t/a/_temporary/a.csv", true)]
    [InlineData("/t/_*.parquet", "/t/_a.parquet", true)]
    [InlineData("/t/_SUCCESS", "/t/_SUCCESS", true)]
    [InlineData("/.hidden/_work", "/.hidden/_work/a.csv", true)]
    public void File_FoundByAPath_IsDataUnlessAProgramLeftIt(string path, string file, bool expected) =>
        Assert.Equal(expected, DataFiles.IsData(path, file));
}
