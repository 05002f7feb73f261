using System.Text.Json;
using Cluster.Data;
using Cluster.Silo.Tables;
using Cluster.Sql;

namespace Cluster.Tests.Tables;

/// <summary>Reads tables that delta_features.py builds from the protocol.</summary>
[Collection(nameof(TableSilos))]
public sealed class ReaderFeatureTests(TableSilos silos) : TableTest
{
    private const string Summary = "concat_ws(' ', count(*), sum(id), sum(n), min(shop), max(shop))";

    [LongestTheory]
    [InlineData("deletion_vectors")]
    [InlineData("mapping_by_name")]
    [InlineData("mapping_by_id")]
    [InlineData("checkpoint_v2")]
    [InlineData("widening")]
    public async Task Table_HasTheSameRows_InSqlPipelinesStreamsAndTraining(string feature)
    {
        var expected = await CreateAsync(feature);

        Assert.Equal(expected[^1], await TextAsync($"SELECT {Summary} FROM {Name} WHERE id >= 0 AND shop <> ''"));
        Assert.Equal(expected[^1], Summarize(await silos.Client.Data.ReadTable<Sale>(Name).ToListAsync(Token)));
        var learned = await silos.Client.Learning.ReadQueryAsync(SqlQuery.FromText($"SELECT id, n FROM {Name}"), null, Token);
        Assert.StartsWith($"{learned.Rows} ", expected[^1], StringComparison.Ordinal);
        await RunAsync($"CREATE STREAM s{Name} AS SELECT {Summary} AS summary FROM follow_table('{Name}')");
        await Eventually.GivesAsync(() => TextAsync($"FROM s{Name}"), summary => summary == expected[^1]);
        await RunAsync($"DROP STREAM s{Name}");
        if (feature.StartsWith("mapping", StringComparison.Ordinal))
            Assert.Equal("[{'x': 7}, NULL]", await TextAsync($"SELECT points::VARCHAR FROM {Name} WHERE id = 1"));

        if (feature == "deletion_vectors")
        {
            await RunAsync($"VACUUM {Name} RETAIN 0 HOURS");
            Assert.Equal(expected[^1], await TextAsync($"SELECT {Summary} FROM {Name}"));
        }
        else
        {
            Assert.Contains("can only read", (await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync($"DELETE FROM {Name}"))).Message);
        }
    }

    [LongestFact]
    public async Task DeletionVector_BelongsToItsVersion_AndIsChecked()
    {
        var counts = (await CreateAsync("deletion_vectors")).Select(summary => JsonSerializer.Deserialize<long>(summary.Split(' ')[0]));
        var data = silos.Client.Data;

        var all = data.ReadTable<Sale>(Name, 0).Concat(data.ReadTable<Sale>(Name, 1)).Concat(data.ReadTable<Sale>(Name));
        Assert.Equal(counts.Sum(), await all.CountAsync(Token));

        var file = Directory.GetFiles(silos.UrlOf(Name), "*.bin", SearchOption.AllDirectories).Single();
        var bytes = await File.ReadAllBytesAsync(file, Token);
        bytes[^9] ^= 1;
        await File.WriteAllBytesAsync(file, bytes, Token);
        Assert.Contains("checksum", (await Assert.ThrowsAsync<SqlFailedException>(() => TextAsync($"FROM {Name}"))).Message);
        Assert.Contains("checksum", (await Assert.ThrowsAnyAsync<ClusterException>(() => all.CountAsync(Token))).Message);
    }

    private static string Summarize(IReadOnlyList<Sale> rows) =>
        $"{rows.Count} {rows.Sum(row => row.Id)} {rows.Sum(row => row.N)} {rows.Min(row => row.Shop)} {rows.Max(row => row.Shop)}";

    private async Task<string[]> CreateAsync(string feature)
    {
        await Python.SkipWithoutAsync("pyroaring");
        var script = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "tests/Cluster.Tests/Tables/delta_features.py"), Token);
        var summaries = (await Python.RunAsync(script, feature, silos.UrlOf(Name))).Deserialize<string[]>()!;
        await RunAsync($"CREATE TABLE {Name} LOCATION '{TableWrites.ManagedRoot}{Name}'");
        return summaries;
    }

    private Task<SqlStatementResult> RunAsync(string statement) => silos.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);

    private async Task<string> TextAsync(string query) =>
        string.Concat(await silos.Client.Sql.QueryAsync<string>(SqlQuery.FromText(query), Token));

    internal sealed record Sale(long Id, long? N, string Shop);
}
