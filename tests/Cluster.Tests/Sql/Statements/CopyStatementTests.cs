using Cluster.Silo.Stores;
using Cluster.Sql;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

/// <summary>The silos split every query that they can.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class CopyStatementTests(SplittingCluster cluster)
{
    [LongTheory]
    [InlineData("a.csv", "", "n,s\n1,\"a,b\"\n")]
    [InlineData("a.tsv", "(HEADER false)", "1\ta,b\n")]
    [InlineData("a.txt", "WITH (FORMAT csv, SEP ';', HEADER)", "n;s\n1;a,b\n")]
    [InlineData("a.jsonl", "", "{\"n\":1,\"s\":\"a,b\"}\n")]
    public async Task Copy_ToAStore_HasTheFormatOfNameAndOptions(string name, string options, string content)
    {
        var result = await cluster.ExecuteAsync($"COPY (SELECT 1 AS n, 'a,b' AS s) TO 'store://main/copied/{name}' {options}");

        Assert.Equal(1, result.Rows);
        Assert.Equal(content, await File.ReadAllTextAsync(Path.Combine(cluster.StoreFolder, "copied", name), Token));
    }

    [LongFact]
    public async Task Copy_ToALocalFile_ReplacesItOnlyOnSuccess()
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write("out.csv", "old");
        await cluster.ExecuteAsync("CREATE TABLE copied AS SELECT 1 AS a, 2 AS b");

        await cluster.FailsAsync($"COPY (SELECT error('broken')) TO '{file}'", "broken");
        Assert.Equal("old", await File.ReadAllTextAsync(file, Token));
        await cluster.Client.Sql.ExecuteAsync($"COPY copied (b) TO {file}", Token);

        Assert.Equal("b\n2\n", await File.ReadAllTextAsync(file, Token));
        Assert.Equal([file], Directory.GetFiles(folder.Path));
    }

    [LongTheory]
    [InlineData("COPY t FROM 'a.csv'", "COPY ... FROM is not supported")]
    [InlineData("COPY (SELECT 1) TO 'store://main/a.xlsx'", "give FORMAT csv, json or parquet")]
    [InlineData("COPY (SELECT 1) TO 'store://main/a/' (FORMAT csv)", "not a file name")]
    [InlineData("COPY (SELECT 1) TO 'store://main/a.csv' (PARTITION_BY (a))", "Use CREATE TABLE")]
    [InlineData("COPY (SELECT 1) TO 'store://main/a.csv' (APPEND)", "APPEND is not supported")]
    [InlineData("COPY (SELECT 1) TO 'store://data/a.csv'", "read-only")]
    [InlineData("COPY (SELECT INTERVAL 1 MICROSECOND) TO 'store://main/a.parquet'", "INTERVAL")]
    public Task BadCopy_IsRefusedWithItsCause(string statement, string cause) => cluster.FailsAsync(statement, cause);

    [LongTheory]
    [InlineData("SELECT distance, sum(delay) AS delay FROM 'store://data/flights-200k.parquet' GROUP BY distance ORDER BY distance DESC")]
    [InlineData("SELECT distance, delay FROM 'store://data/flights.csv' ORDER BY delay, distance;")]
    [InlineData("SELECT 1 AS n WHERE false")]
    public async Task Export_HasTheRowsOfItsQueryInOrder_UntilDisposed(string query)
    {
        var rows = await cluster.Client.Sql.ExportAsync(SqlQuery.FromText(query), repeatable: true, Token);

        Assert.Equal(await cluster.RowsAsync(query), await ReadInOrderAsync(rows));
        await rows.DisposeAsync();
        Assert.False(File.Exists(FileOf(rows)));
    }

    [LongFact]
    public async Task Export_ThatIsNotDisposed_IsSweptAfterADay()
    {
        var old = await cluster.Client.Sql.ExportAsync($"SELECT 1", Token);
        await using var recent = await cluster.Client.Sql.ExportAsync($"SELECT unnest([2, 3, 1]) AS n", repeatable: true, Token);
        File.SetLastWriteTimeUtc(FileOf(old), File.GetLastWriteTimeUtc(FileOf(old)).AddHours(-25));

        await cluster.Silos.Silos[0].ServiceProvider.GetRequiredService<TemporaryFiles>().SweepAsync(Token);

        Assert.False(File.Exists(FileOf(old)));
        Assert.Equal("1; 2; 3", await ReadInOrderAsync(recent));
    }

    private string FileOf(ExportedRows rows) => Path.Combine(cluster.StoreFolder, rows.Path["store://main/".Length..]);

    private Task<string> ReadInOrderAsync(ExportedRows rows) => cluster.RowsAsync(
        $"SELECT * EXCLUDE (file_row_number) FROM read_parquet('{rows.Path}', file_row_number = true) ORDER BY file_row_number");
}
