using Cluster.Data;
using Cluster.Silo.Tables;
using Cluster.Sql;

namespace Cluster.Tests.Tables;

/// <summary>Rules of Spark that deltalake does not share. The tests edit a log so that it has Spark's form.</summary>
[Collection(nameof(TableSilos))]
public sealed class SparkTableTests(TableSilos silos) : TableTest
{
    [Theory]
    [InlineData("decimal(38,18)", "0E-18", "0")]
    [InlineData("decimal(38,18)", "-1.50000000000E-7", "-0.00000015")]
    [InlineData("decimal(38,30)", "1E-30", null)]
    public void PartitionDecimal_WithAnExponent_IsExactOrUnknown(string type, string text, string? plain) =>
        Assert.Equal(plain is null ? null : TableValues.Parse(type, plain), TableValues.Parse(type, text));

    [Fact]
    public async Task PartitionTime_WithoutAZone_IsUtcUnlessSparkWroteIt()
    {
        const string Time = "2024-01-01 10:00:00.123456";

        Assert.Equal(Time, ValueIn("-c000.snappy.parquet", Time));
        Assert.Equal($"{Time}Z", ValueIn(".c000.snappy.parquet", $"{Time}Z"));
        await AssertRefusedAsync("without a time zone", () => Task.FromResult(ValueIn(".c000.snappy.parquet", Time)));

        string? ValueIn(string suffix, string text) => TableSubset.PartitionValue(
            Name, new("at", "timestamp"), new($"part-00000-{Guid.Empty}{suffix}", 1, new Dictionary<string, string?> { ["at"] = text }));
    }

    [LongFact]
    public async Task Read_VoidColumns_GivesNulls()
    {
        await ExecuteAsync($"CREATE TABLE {Name} PARTITIONED BY (Price) AS SELECT 1 AS Id, {{'a': 2}} AS s, 0::DECIMAL(38,18) AS Price");
        var path = $"{silos.UrlOf(Name)}/_delta_log/{0:D20}.json";
        var commit = (await File.ReadAllTextAsync(path, Token))
            .Replace(@"fields\u0022:[", """fields\":[{\"name\":\"Note\",\"type\":\"void\"},""", StringComparison.Ordinal)
            .Replace("\"0.000000000000000000\"", "\"0E-18\"", StringComparison.Ordinal);
        Assert.Contains("0E-18", commit, StringComparison.Ordinal);
        await File.WriteAllTextAsync(path, commit, Token);

        var query = SqlQuery.FromText($"SELECT s::TEXT FROM {Name} WHERE Note IS NULL AND Price = 0");

        Assert.Equal("{'Note': NULL, 'a': 2}", Assert.Single(await silos.Client.Sql.QueryAsync<string>(query, Token)));
        Assert.Equal(new Sale(1, null, 0), Assert.Single(await silos.Client.Data.ReadTable<Sale>(Name).ToListAsync(Token)));
        await AssertRefusedAsync("void", () => silos.WriteAsync(Name, WriteMode.Append, [new { Id = 2 }]));
    }

    [LongFact]
    public async Task Create_WithNamesThatSparkRejects_Warns()
    {
        var created = await ExecuteAsync($"CREATE TABLE {Name} AS SELECT count(*), 1 AS \"a b\", [{{'c=d': 2}}] AS e, 3 AS \"é-f\"");

        Assert.Contains(": 'count_star()', 'a b', 'c=d'. ", Assert.Single(created.Warnings), StringComparison.Ordinal);
        Assert.Empty((await ExecuteAsync($"INSERT INTO {Name} FROM {Name}")).Warnings);
    }

    [LongFact]
    public async Task Append_IsMarkedAsBlind_UnlessItReadsATable()
    {
        using var folder = new TemporaryFolder();
        var data = silos.Client.Data;
        await silos.WriteAsync(Name, WriteMode.Create, [new Visit(1)]);

        Assert.True(await IsBlindAsync(ExecuteAsync($"INSERT INTO {Name} VALUES (2, 'a')")));
        Assert.False(await IsBlindAsync(ExecuteAsync($"INSERT INTO {Name} FROM {Name}")));
        Assert.False(await IsBlindAsync(ExecuteAsync($"CREATE OR REPLACE TABLE {Name} AS SELECT 1::BIGINT AS Id, 'a' AS Shop")));
        Assert.True(await IsBlindAsync(AppendAsync(data.ReadCsv<Visit>(folder.Write("a.csv", "Id,Shop\n3,a\n")))));
        Assert.False(await IsBlindAsync(AppendAsync(data.ReadTable<Visit>(Name))));
        Assert.False(await IsBlindAsync(AppendAsync(data.ReadSql<Visit>(SqlQuery.FromText($"FROM {Name}")))));

        Task AppendAsync(Dataset<Visit> rows) => rows.WriteTableAsync(Name, TableWriteMode.Append, cancellationToken: Token);

        async Task<bool?> IsBlindAsync(Task write)
        {
            await write;
            var table = await silos.ReadAsync(Name);
            return (bool?)(await table.Log.ReadCommitAsync(table.Version, Token))[0].CommitInfo!["isBlindAppend"];
        }
    }

    private Task<SqlStatementResult> ExecuteAsync(string text) => silos.Client.Sql.ExecuteAsync(SqlQuery.FromText(text), Token);

    internal sealed record Sale(int Id, string? Note, decimal Price);
}
