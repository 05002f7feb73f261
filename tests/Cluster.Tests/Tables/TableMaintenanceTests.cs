using Cluster.Silo.Tables;
using Cluster.Sql;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class TableMaintenanceTests(TableSilos silos) : TableTest
{
    [Fact]
    public async Task Vacuum_AfterSevenDays_DeletesOnlyWhatTheTableNoLongerNeeds()
    {
        await silos.WriteAsync(Name, WriteMode.Create, [new Visit(1, "a b%")], "Shop");
        await silos.WriteAsync(Name, WriteMode.Replace, [new Visit(2, "a b%")], "Shop");
        await silos.Get<DeltaTables>().CheckpointAsync(await silos.ReadAsync(Name), Token);
        var abandoned = await silos.PrepareAsync(Name, WriteMode.Append, [new Visit(3)]);
        var foreign = $"{Directory.CreateDirectory($"{silos.UrlOf(Name)}/raw")}/mine.parquet";
        await File.WriteAllTextAsync(foreign, "mine", Token);

        Assert.Equal(0, (await After<TableMaintenance>(days: 6).VacuumAsync(Name, null, Token)).Files);

        // The replaced file, the abandoned file and commit 0.
        Assert.Equal(3, (await After<TableMaintenance>(days: 8).VacuumAsync(Name, null, Token)).Files);
        var table = await silos.Create<DeltaTables>().ReadAsync(abandoned.Write.Location, null, Token);
        Assert.Single(await table.LocateAsync(table.Files, Token));
        Assert.True(File.Exists(foreign));
        await AssertRefusedAsync(
            "6 days", () => After<TableWrites>(days: 8).CommitAsync(abandoned.Write, abandoned.Schema, abandoned.Files, Token));
    }

    [Fact]
    public async Task Vacuum_OfExpiredCommits_AlsoDeletesTheirChecksumsAndCompactions()
    {
        await silos.WriteAsync(Name, WriteMode.Create, [1]);
        await silos.WriteAsync(Name, WriteMode.Append, [2]);
        await silos.Get<DeltaTables>().CheckpointAsync(await silos.ReadAsync(Name), Token);
        string[] kept = [$"{1:D20}.crc", $".{1:D20}.json.crc", $"{2:D20}.{3:D20}.compacted.json"];
        string[] all = [.. kept, $"{0:D20}.crc", $".{0:D20}.json.crc", $"{1:D20}.{3:D20}.compacted.json"];
        await Task.WhenAll(all.Select(name => File.WriteAllTextAsync($"{silos.UrlOf(Name)}/_delta_log/{name}", "{}", Token)));

        Assert.Equal(0, (await After<TableMaintenance>(days: 6).VacuumAsync(Name, null, Token)).Files);
        await After<TableMaintenance>(days: 8).VacuumAsync(Name, null, Token);

        Assert.Equal(kept, all.Where(name => File.Exists($"{silos.UrlOf(Name)}/_delta_log/{name}")));
    }

    [Fact]
    public async Task Vacuum_WithoutRetention_SparesARunningWrite()
    {
        await silos.WriteAsync(Name, WriteMode.Create, [1]);
        await silos.WriteAsync(Name, WriteMode.Replace, [2]);
        var running = await silos.PrepareAsync(Name, WriteMode.Append, [3]);

        await After<TableMaintenance>(days: 1).VacuumAsync(Name, TimeSpan.Zero, Token);
        await silos.CommitAsync(running);

        var (first, newest) = (await silos.ReadAsync(Name, 0), await silos.ReadAsync(Name));
        Assert.Equal(2, (await newest.LocateAsync(newest.Files, Token)).Count);
        await AssertRefusedAsync("is gone", () => first.LocateAsync(first.Files, Token));
        await AssertRefusedAsync("168 hours", () => silos.Get<TableMaintenance>().VacuumAsync(Name, TimeSpan.FromDays(8), Token));
    }

    [Fact]
    public async Task Vacuum_OfAFolderListedUnderAnotherSpelling_KeepsItsFiles()
    {
        await silos.WriteAsync(Name, WriteMode.Create, [new Visit(1, "north")], "Shop");

        // This is what Windows and macOS list if a row with North came first.
        Directory.Move($"{silos.UrlOf(Name)}/Shop=north", $"{silos.UrlOf(Name)}/Shop=North");

        Assert.Equal(0, (await After<TableMaintenance>(days: 8).VacuumAsync(Name, null, Token)).Files);
    }

    [Fact]
    public async Task Compact_BesideOtherWriters_KeepsTheirChanges()
    {
        await silos.WriteAsync(Name, WriteMode.Create, [1]);
        await silos.WriteAsync(Name, WriteMode.Append, [2]);

        Assert.Equal((2, 1), await CompactBesideAsync(WriteMode.Append));
        Assert.Equal(3, (await silos.ReadAsync(Name)).Rows);
        await AssertRefusedAsync("other rows", () => silos.Get<TableMaintenance>().CompactAsync(
            Name, (table, files, token) => DataFileWriter.MergeAsync(table, [files[0]], token), Token));
        await AssertRefusedAsync("Another writer", () => CompactBesideAsync(WriteMode.Replace));
        Assert.Equal(1, (await silos.ReadAsync(Name)).Rows);
    }

    [LongFact]
    public async Task Compact_DecimalsThatAreStoredAsIntegers_KeepsEachDigit()
    {
        Price[] prices = [new(-2.99m, 123456789012.345678m), new(null, 0.000001m)];
        await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText($"CREATE TABLE {Name} (Short DECIMAL(9,2), Long DECIMAL(18,6))"), Token);
        foreach (var price in prices)
            await silos.WriteAsync(Name, WriteMode.Append, [price]);

        Assert.Equal((2, 1), await silos.Get<TableMaintenance>().CompactAsync(Name, DataFileWriter.MergeAsync, Token));

        Assert.Equal(prices, await silos.Client.Sql.QueryAsync<Price>(SqlQuery.FromText($"FROM {Name} ORDER BY Long DESC"), Token));
    }

    private Task<(int, int)> CompactBesideAsync(WriteMode mode) => silos.Get<TableMaintenance>(1).CompactAsync(
        Name,
        async (table, files, token) =>
        {
            await silos.WriteAsync(Name, mode, [9]);
            return await DataFileWriter.MergeAsync(table, files, token);
        },
        Token);

    private T After<T>(int days) => silos.Create<T>(new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(days)));

    private sealed record Price(decimal? Short, decimal Long);
}
