using System.Text;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class ErasureTests(TableSilos silos) : TableTest
{
    internal const string Secret = "zoe@example.org";

    [LongTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task DeletedValue_AfterAVacuum_IsInNoFile(bool isAtOnce)
    {
        await silos.WriteAsync(Name, WriteMode.Create, [new Visit(1), new Visit(2, Secret)]);

        // Merging twice leaves a stream's file without a tombstone.
        foreach (var id in (long[])[3, 4])
        {
            await silos.WriteAsync(Name, WriteMode.Append, [new Visit(id)]);
            await silos.Get<TableMaintenance>().CompactAsync(Name, DataFileWriter.MergeAsync, Token);
            await silos.Get<DeltaTables>().CheckpointAsync(await silos.ReadAsync(Name), Token);
        }

        await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText($"DELETE FROM {Name} WHERE Shop = '{Secret}'"), Token);
        Assert.Equal(8, (await FilesWithTheSecretAsync()).Count);

        await silos.Create<TableMaintenance>(new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(isAtOnce ? 1 : 8)))
            .VacuumAsync(Name, isAtOnce ? TimeSpan.Zero : null, Token);

        Assert.Empty(await FilesWithTheSecretAsync());
        Assert.Equal(3, (await silos.Create<DeltaTables>().ReadAsync(TableWrites.ManagedRoot + Name, null, Token)).Rows);
        await Python.SkipWithoutAsync("deltalake");
        Assert.Equal("[1, 3, 4]", $"{await DeltaLakeTests.RunRefereeAsync(silos, Name, "ids")}");
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task DeletedValue_OfAPartition_IsInNoFile_AndOtherReadersGoOn(bool isAtOnce)
    {
        var (location, early, late) = (TableWrites.ManagedRoot + Name, silos.Create<DeltaTables>(), silos.Create<DeltaTables>());
        await RunAsync($"CREATE TABLE {Name} (Id BIGINT, Shop TEXT) PARTITIONED BY (Shop)");
        await RunAsync($"INSERT INTO {Name} VALUES (1, 'a'), (2, '{Secret}')");
        await silos.Get<DeltaTables>().CheckpointAsync(await silos.ReadAsync(Name), Token);
        await RunAsync($"INSERT INTO {Name} VALUES (3, 'b')");
        await early.ReadAsync(location, null, Token);
        await RunAsync($"DELETE FROM {Name} WHERE Shop = '{Secret}'");
        await RunAsync($"INSERT INTO {Name} VALUES (4, 'b')");
        await silos.Get<DeltaTables>().CheckpointAsync(await silos.ReadAsync(Name), Token);
        await RunAsync($"INSERT INTO {Name} VALUES (5, 'b')");
        await late.ReadAsync(location, null, Token);

        await silos.Create<TableMaintenance>(new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(isAtOnce ? 1 : 31)))
            .VacuumAsync(Name, isAtOnce ? TimeSpan.Zero : null, Token);

        // These silos have read the log before the vacuum. One still has the file, and the other its tombstone.
        Assert.Equal(4, (await early.ReadAsync(location, null, Token)).Rows);
        await late.CheckpointAsync(await late.ReadAsync(location, null, Token), Token);
        Assert.Empty(await FilesWithTheSecretAsync(silos.UrlOf(Name), "zoe"));
        Assert.Empty(Directory.GetFileSystemEntries(silos.UrlOf(Name), "*zoe*", SearchOption.AllDirectories));
        await Assert.ThrowsAsync<SqlFailedException>(
            () => silos.Client.Sql.QueryAsync(SqlQuery.FromText($"FROM {Name} AT (VERSION => 2) WHERE Shop = '{Secret}'"), Token));
        await Python.SkipWithoutAsync("deltalake");
        Assert.Equal("[1, 3, 4, 5]", $"{await DeltaLakeTests.RunRefereeAsync(silos, Name, "ids")}");

        // Without checkpoints, the referee must replay the overwritten commits.
        if (isAtOnce)
        {
            Assert.Equal(2, (await silos.Create<DeltaTables>().ReadAsync(location, 3, Token)).Rows);
            Array.ForEach(Directory.GetFiles($"{silos.UrlOf(Name)}/_delta_log", "*checkpoint*"), File.Delete);
            Assert.Equal("[1, 3, 4, 5]", $"{await DeltaLakeTests.RunRefereeAsync(silos, Name, "ids")}");
        }

        Task RunAsync(string statement) => silos.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
    }

    [LongestFact]
    public async Task DeletedValue_InACheckpointsStruct_IsErased_AndCommitsKeepTheirTimes()
    {
        await DeleteFromForeignTableAsync(("checkpoint.writeStatsAsStruct", "true"), ("checkpoint.writeStatsAsJson", "false"));
        Assert.Equal(3, (await FilesWithTheSecretAsync()).Count);

        var result = await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText($"VACUUM {Name} RETAIN 0 HOURS"), Token);

        Assert.Empty(result.Warnings);
        Assert.Empty(await FilesWithTheSecretAsync());
        Assert.Equal("[2, 3]", $"{await DeltaLakeTests.RunRefereeAsync(silos, Name, "ids")}");
        Assert.Equal("1", $"{await DeltaLakeTests.RunRefereeAsync(silos, Name, "version_minutes_ago", 90)}");
        Assert.InRange(File.GetLastWriteTimeUtc($"{silos.UrlOf(Name)}/_delta_log/{0:D20}.json"), default, DateTime.UtcNow.AddHours(-2));
    }

    [LongFact]
    public async Task Log_OfATableThatAsksToKeepIt_IsNeitherDeletedNorOverwritten()
    {
        await DeleteFromForeignTableAsync(("enableExpiredLogCleanup", "false"));
        var before = Log();

        var result = await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText($"VACUUM {Name} RETAIN 0 HOURS"), Token);
        await silos.Create<TableMaintenance>(new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(400))).VacuumAsync(Name, null, Token);

        Assert.Equal(before, Log());
        Assert.Equal(2, Directory.GetFiles(silos.UrlOf(Name), "*.parquet").Length);
        Assert.Contains("delta.enableExpiredLogCleanup", Assert.Single(result.Warnings), StringComparison.Ordinal);

        string[] Log() => [.. Directory.GetFiles($"{silos.UrlOf(Name)}/_delta_log").Order(StringComparer.Ordinal).Select(File.ReadAllText)];
    }

    private async Task DeleteFromForeignTableAsync(params (string Name, string Value)[] settings)
    {
        await Python.SkipWithoutAsync("deltalake");
        await DeltaLakeTests.RunRefereeAsync(
            silos, Name, "create_with_checkpoint", settings.ToDictionary(setting => $"delta.{setting.Name}", setting => setting.Value));
        await silos.Catalog.AttachAsync(Name, TableWrites.ManagedRoot + Name, replace: false, Name, Token);
        await silos.Client.Sql.ExecuteAsync(SqlQuery.FromText($"DELETE FROM {Name} WHERE Id = 1"), Token);
    }

    private Task<List<string>> FilesWithTheSecretAsync() => FilesWithTheSecretAsync(silos.UrlOf(Name));

    internal static async Task<List<string>> FilesWithTheSecretAsync(string folder, string secret = Secret)
    {
        using var duck = new DuckDB.NET.Data.DuckDBConnection("DataSource=:memory:");
        await duck.OpenAsync(Token);
        return [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(file =>
        {
            using var command = duck.CreateCommand();
            command.CommandText = $"SELECT string_agg(t::VARCHAR) FROM '{file}' t";
            var text = File.ReadAllText(file, Encoding.Latin1) + (Path.GetExtension(file) == ".parquet" ? command.ExecuteScalar() : "");
            return text.Contains(secret, StringComparison.Ordinal);
        })];
    }
}
