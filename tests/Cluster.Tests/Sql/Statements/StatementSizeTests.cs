using Cluster.Sql;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class StatementSizeTests(SqlCluster cluster)
{
    [Theory]
    [InlineData("FROM range(3) t(i) WHERE ", "i = 1 OR ", "false", "", 50_000, "4,000 ANDs and ORs")]
    [InlineData("FROM query('SELECT ", "true AND ", "true')", "", 4_001, "4,000 ANDs and ORs")]
    [InlineData("DELETE FROM absent WHERE ", "i = 1 OR ", "false", "", 4_001, "4,000 ANDs and ORs")]
    [InlineData("SELECT CASE ", "WHEN true THEN 1 ", "END", "", 10_001, "10,000 WHENs")]
    [InlineData("", "SELECT 1 UNION ALL ", "SELECT 1", "", 2_001, "2,000 UNIONs")]
    [InlineData("SELECT ", "(1), ", "1", "", 10_000, "10,000 columns")]
    [InlineData("FROM a", " JOIN (FROM a) USING (i)", "", "", 65, "64 joins")]
    [InlineData("SELECT ", "(", "1", ")", 1_001, "1,000 levels of parentheses")]
    [InlineData("SELECT ", "[", "1", "]", 65, "64 levels of lists")]
    [InlineData("SELECT ", "(SELECT ", "1", ")", 15, "14 levels")]
    [InlineData("SELECT ", "nullif(", "1", ", 2)", 15, "14 levels")]
    [InlineData("SELECT 1 IN (", "1,", "1)", "", 200_001, "200,000 commas")]
    [InlineData("SELECT ", "1+", "1", "", 500_000, "1,000,000 words")]
    [InlineData("SELECT '", "xxxxxxxxxxxxxxxx", "'", "", 1_000_000, "16,000,000 characters")]
    public async Task Statement_BeyondALimit_IsRefused(string start, string open, string middle, string close, int count, string limit)
    {
        var text = start + Repeat(open, count) + middle + Repeat(close, count);

        var failure = await Assert.ThrowsAsync<SqlFailedException>(
            () => SqlQuery.FromText(text).Writes ? cluster.ExecuteAsync(text) : (Task)cluster.RowsAsync(text));

        Assert.Contains($"at most {limit}", failure.Message, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Statement_ThatIsOnlyLarge_Runs()
    {
        var numbers = Enumerable.Range(0, 10_001).ToList();
        await cluster.ExecuteAsync("CREATE TABLE sized (n INT, note TEXT)");

        await cluster.ExecuteAsync($"INSERT INTO sized VALUES {string.Join(", ", numbers.Select(n => $"({n}, 'this OR that')"))}");

        Assert.Equal("10001", await cluster.RowsAsync($"SELECT count(*) FROM sized WHERE n IN ({string.Join(", ", numbers)})"));
        Assert.Equal("1", await cluster.RowsAsync($"{Repeat("SELECT * FROM (", 50)}SELECT 1{Repeat(")", 50)}"));
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
