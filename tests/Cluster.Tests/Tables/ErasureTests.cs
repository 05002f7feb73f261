using System.Text;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class ErasureTests(TableSilos silos) : TableTest
{
    private const string Secret = "zoe@example.org";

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

    private async Task<List<string>> FilesWithTheSecretAsync()
    {
        using var duck = new DuckDB.NET.Data.DuckDBConnection("DataSource=:memory:");
        await duck.OpenAsync(Token);
        return [.. Directory.GetFiles(silos.UrlOf(Name), "*", SearchOption.AllDirectories).Where(file =>
        {
            using var command = duck.CreateCommand();
            command.CommandText = $"SELECT string_agg(t::VARCHAR) FROM '{file}' t";
            var text = File.ReadAllText(file, Encoding.Latin1) + (Path.GetExtension(file) == ".parquet" ? command.ExecuteScalar() : "");
            return text.Contains(Secret, StringComparison.Ordinal);
        })];
    }
}
