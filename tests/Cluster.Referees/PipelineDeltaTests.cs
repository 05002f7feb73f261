using Cluster.Data;
using Cluster.Sql;

namespace Cluster.Referees;

/// <summary>deltalake and Polars read the tables that pipelines write. Pipelines read what deltalake and DuckDB write.</summary>
public sealed class PipelineDeltaTests(RefereedCluster cluster) : IDisposable
{
    /// <summary>The same rows as <see cref="SaleOf"/>.</summary>
    private const string Prelude = """
        import datetime as dt, decimal, os, sys, polars, pyarrow as pa
        from deltalake import DeltaTable, write_deltalake
        path = sys.argv[1]
        def sale(n):
            at = dt.datetime(2024, 3, 31, 2, 30, 0, n % 2 * 123456)
            return dict(
                Id=n, City=[None, "NULL", "a/b=c%20", " Köln ", "007"][n % 5], Day=dt.date(2024, 2, 28 + n % 2), Paid=n % 2 == 0,
                Price=decimal.Decimal(n % 2) / 4 + 1, Weight=n / 8 if n % 3 else None, At=at, Zoned=at.replace(tzinfo=dt.timezone.utc))

        """;

    private readonly TemporaryFolder _folder = new();
    private readonly string _table = $"t{Guid.NewGuid():N}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterData Data => cluster.Client.Data;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("City Day Paid Price At Zoned")]
    public async Task Table_WrittenByPipelinesAndDeltalakeInTurn_IsTheSameForBoth(string partitions)
    {
        var columns = partitions.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        await Sales(900, 5).WriteTableAsync(_table, cancellationToken: Token);
        await Sales(0, 40).OrderBy(sale => sale.Weight).WriteTableAsync(_table, TableWriteMode.Replace, columns, Token);
        await Sales(40, 20).WriteTableAsync(_table, TableWriteMode.Append, cancellationToken: Token);

        await Python.RunAsync(
            Prelude + """
            for version, numbers in enumerate([range(900, 905), range(40), range(60)]):
                table = DeltaTable(path, version=version)
                found = table.to_pyarrow_table().sort_by("Id")
                assert found.to_pylist() == list(map(sale, numbers)), found
            assert table.metadata().partition_columns == sys.argv[2].split()
            assert polars.read_delta(path).sort("Id").to_dicts() == found.to_pylist()
            wider = found.schema.append(pa.field("shelf_number", pa.int32()))
            rows = pa.Table.from_pylist([sale(n) | dict(shelf_number=n) for n in range(60, 80)], wider)
            write_deltalake(path, rows, mode="append", schema_mode="merge")
            DeltaTable(path).delete('"Id" < 3')
            DeltaTable(path).create_checkpoint()
            os._exit(0)  # Arrow's threads can abort an interpreter that is shutting down.
            """,
            Path.Combine(cluster.StoreFolder, "tables", _table), partitions);

        Assert.Equal(
            Enumerable.Range(3, 77).Select(SaleOf), await Data.ReadTable<Sale>(_table).OrderBy(sale => sale.Id).ToListAsync(Token));
        Assert.Equal(
            Enumerable.Range(3, 77).Select(id => new Shelved(id, id < 60 ? null : id)),
            await Data.ReadTable<Shelved>(_table).OrderBy(sale => sale.Id).ToListAsync(Token));
    }

    [Fact]
    public async Task Query_OfSeveralRowGroups_IsReadInItsOrder_AndLeavesNoFile()
    {
        const int Rows = 300_000;
        var numbers = Data.ReadSql<Shelved>($"SELECT range AS id, nullif(id % 7, 0) AS shelf_number FROM range({Rows}) ORDER BY id DESC");
        var earlier = (await Data.ListAsync(cancellationToken: Token)).Select(job => job.Id);

        var found = await numbers.ToAsyncEnumerable(Token).ToListAsync(Token);

        Assert.True(Enumerable.Range(0, Rows).Reverse().Select(id => new Shelved(id, id % 7 == 0 ? null : id % 7)).SequenceEqual(found));
        var export = (await Data.ListAsync(cancellationToken: Token)).ExceptBy(earlier, job => job.Id).SelectMany(job => job.Inputs)
            .Single(path => path.Contains("/.tmp/", StringComparison.Ordinal));
        Assert.False(File.Exists(export.Replace("store://main", cluster.StoreFolder, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Query_UsedTwice_RunsOnce()
    {
        var random = Data.ReadSql<Shelved>($"SELECT range AS id, (random() * 1e9)::INT AS shelf_number FROM range(20)");

        Assert.Equal(20, await random.Union(random).CountAsync(Token));
    }

    [Fact]
    public async Task Query_OverATable_GivesItsRecords()
    {
        await Sales(0, 30).WriteTableAsync("queried_sales", partitionBy: ["City"], cancellationToken: Token);

        Assert.Equal(
            Enumerable.Range(0, 30).Select(SaleOf), await Data.ReadSql<Sale>($"FROM queried_sales ORDER BY Id").ToListAsync(Token));
        Assert.Equal(
            [new Shelved(435, 30)],
            await Data.ReadSql<Shelved>($"SELECT sum(Id) AS id, count(*) AS shelf_number FROM queried_sales").ToListAsync(Token));
        Assert.Empty(await Data.ReadSql<Sale>($"FROM queried_sales WHERE Id < 0").ToListAsync(Token));
        await Assert.ThrowsAsync<SqlFailedException>(() => Data.ReadSql<Sale>($"SELECT nothing FROM queried_sales").CountAsync(Token));
    }

    private static Sale SaleOf(int id)
    {
        var at = new DateTime(2024, 3, 31, 2, 30, 0, DateTimeKind.Unspecified).AddMicroseconds(id % 2 * 123456);
        string?[] cities = [null, "NULL", "a/b=c%20", " Köln ", "007"];
        return new Sale(
            id, cities[id % 5], new DateOnly(2024, 2, 28 + (id % 2)), id % 2 == 0, (id % 2 / 4m) + 1, id % 3 == 0 ? null : id / 8.0, at,
            new DateTimeOffset(at, TimeSpan.Zero));
    }

    private Dataset<Sale> Sales(int start, int count) =>
        Data.ReadText(_folder.Write("one.txt", "1")).SelectMany(_ => Enumerable.Range(start, count)).Select(SaleOf);

    public sealed record Sale(
        int Id, string? City, DateOnly Day, bool Paid, decimal Price, double? Weight, DateTime At, DateTimeOffset Zoned);

    public sealed record Shelved(long Id, int? ShelfNumber);
}
