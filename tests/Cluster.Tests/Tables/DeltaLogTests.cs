using Cluster.Silo.Tables;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class DeltaLogTests(TableSilos silos) : TableTest
{
    [Theory]
    [InlineData("""{"protocol":{"minReaderVersion":3,"minWriterVersion":7,"readerFeatures":["catalogManaged"]}}""", "catalogManaged")]
    [InlineData("""{"protocol":{"minReaderVersion":4,"minWriterVersion":7}}""", "reader version 4")]
    [InlineData("""{"add":{"path":"%2E%2E/other/a.parquet","size":1}}""", "outside its folder")]
    [InlineData("""{"remove":{"path":"file:/tmp/a.parquet"}}""", "outside its folder")]
    [InlineData("""{"add":{"size":1}}""", "01.json is damaged")]
    [InlineData("""{"add":{"path":"a""", "01.json is damaged")]
    [InlineData("", "01.json is damaged")]
    public async Task Read_UnsupportedCommit_IsRefusedByName(string commit, string reason)
    {
        await silos.WriteAsync(Name, WriteMode.Create, [1]);
        await File.WriteAllTextAsync(CommitPath(1), commit, Token);

        await AssertRefusedAsync(reason, () => silos.ReadAsync(Name));
        Assert.Equal(1, (await silos.ReadAsync(Name, 0)).Rows);
    }

    [Theory]
    [InlineData("\"minWriterVersion\":2", "\"minWriterVersion\":4", "writer version 4")]
    [InlineData("\"minWriterVersion\":2", "\"minWriterVersion\":7,\"writerFeatures\":[\"rowTracking\"]", "rowTracking")]
    [InlineData("\"configuration\":{", "\"configuration\":{\"delta.appendOnly\":\"true\",", "delta.appendOnly")]
    [InlineData("{}}]}", "{\\\"delta.invariants\\\":1}}]}", "invariants")]
    [InlineData("integer", "variant", "variant")]
    public async Task Replace_TableWithAnUnsupportedRule_IsRefusedByName(string text, string replacement, string reason)
    {
        await silos.WriteAsync(Name, WriteMode.Create, [1]);
        var commit = await File.ReadAllTextAsync(CommitPath(0), Token);

        // The silo has cached this version, and must detect that the commit file has changed.
        await File.WriteAllTextAsync(CommitPath(0), commit.Replace(text, replacement, StringComparison.Ordinal), Token);

        await AssertRefusedAsync(reason, () => silos.WriteAsync(Name, WriteMode.Replace, [2]));
    }

    [Fact]
    public async Task MappingMode_WithoutItsFeature_IsIgnored()
    {
        await silos.WriteAsync(Name, WriteMode.Create, [1]);
        var commit = (await File.ReadAllTextAsync(CommitPath(0), Token))
            .Replace("\"configuration\":{", "\"configuration\":{\"delta.columnMapping.mode\":\"name\",", StringComparison.Ordinal);
        await File.WriteAllTextAsync(CommitPath(0), commit, Token);

        await silos.WriteAsync(Name, WriteMode.Append, [2]);
        Assert.Equal(2, (await silos.ReadAsync(Name)).Rows);

        await File.WriteAllTextAsync(CommitPath(2), """{"protocol":{"minReaderVersion":2,"minWriterVersion":5}}""", Token);
        await AssertRefusedAsync("column mapping", () => silos.ReadAsync(Name));
    }

    [Fact]
    public async Task Read_LongLogThatWasCleanedUp_StartsFromTheCheckpoint()
    {
        var first = await silos.PrepareAsync(Name, WriteMode.Create, [1]);
        await silos.CommitAsync(first, silo: 1);
        for (var version = 1; version < 1000; version++)
            await File.WriteAllTextAsync(CommitPath(version), """{"commitInfo":{}}""", Token);

        await silos.WriteAsync(Name, WriteMode.Append, [2]);
        await silos.WriteAsync(Name, WriteMode.Append, [3]);
        File.Delete(CommitPath(0));
        File.Delete(CommitPath(1));

        // This silo has cached version 0, and finds no version 1.
        var table = await silos.Get<TableCatalog>(1).ReadAsync(Name, null, Token);

        Assert.Equal((1001, 3), (table.Version, table.Rows));
        Assert.Same(table, await silos.Get<TableCatalog>(1).ReadAsync(Name, null, Token));
        Assert.Equal(0, (await silos.CommitAsync(first, silo: 1)).Version);
        await AssertRefusedAsync("no commit 0", () => silos.ReadAsync(Name, 500));
    }

    [Theory]
    [InlineData("timestamp", "\"2024-01-01T01:00:00.001+01:00\"", "2024-01-01 00:00:00.001999+00")]
    [InlineData("decimal(38,6)", "1.2345678901234568E16", "12345678901234567.891234")]
    [InlineData("decimal(38,0)", "9223372036854775807", "99223372036854775807")]
    [InlineData("string", "\"abcdefghijklmnopqrstuvwxyzabcdef\"", "abcdefghijklmnopqrstuvwxyzabcdefg")]
    [InlineData("float", "0.7", "0.699999988")]
    public void Range_BoundsThatAnotherWriterRounded_ContainsTheValue(string type, string bound, string text)
    {
        var value = TableValues.Parse(type, text);

        var range = FileStatistics.RangeOf($$$"""{"minValues":{"a":{{{bound}}}},"maxValues":{"a":{{{bound}}}}}""", new("a", type));

        Assert.NotNull(value);
        Assert.True(TableValues.Compare(range.Min ?? value, value) <= 0 && TableValues.Compare(value, range.Max ?? value) <= 0, $"{range}");
    }

    private string CommitPath(int version) => $"{silos.UrlOf(Name)}/_delta_log/{version:D20}.json";
}
