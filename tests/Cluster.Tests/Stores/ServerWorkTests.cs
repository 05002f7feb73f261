using System.Text;
using Cluster.Data;
using Cluster.Files;
using Cluster.Sql;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sql;
using Cluster.Tests.Tables;

namespace Cluster.Tests.Stores;

public sealed class ServerWorkTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestTheory]
    [InlineData(ObjectServer.SeaweedFs)]
    [InlineData(ObjectServer.MinIO)]
    [InlineData(ObjectServer.Azurite)]
    public async Task JobsQueriesAndTables_OnAServer_KeepEveryRow(string program)
    {
        await using var stores = new StoreFixture();
        var url = (await stores.CreateAsync(program)).Settings.Options.Url;
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", silo => silo.AddS3Stores().AddAzureStores(), new(stores.Server!.Settings)
        {
            ["Cluster:Stores:main:Url"] = url,
            ["Cluster:Sql:Worker"] = QueryFiles.Worker,
        });
        var cluster = await silos.StartClientAsync();

        // The file has two parts, and the cities need escaping in a partition's folder.
        string[] cities = ["New York", "a+b/ü", "100%"];
        var sales = Enumerable.Range(0, 9_000).Select(id => new Sale(id, cities[id % 3], $"n{id}".PadRight(1000, 'x'))).ToList();
        var csv = "Id,City,Note\n" + string.Concat(sales.Select(sale => $"{sale.Id},{sale.City},{sale.Note}\n"));
        await cluster.Files.PutAsync(new MemoryStream(Encoding.UTF8.GetBytes(csv)), "store://main/raw/sales.csv", null, Token);

        await cluster.Data.ReadCsv<Sale>($"{url}/raw").WriteCsvAsync("store://main/out/sales.csv", Token);
        await RunAsync("CREATE TABLE sales PARTITIONED BY (City) AS FROM 'store://main/out/*.csv' WHERE Id < 100");
        await RunAsync("INSERT INTO sales FROM 'store://main/out/*.csv' WHERE Id >= 100");
        Assert.Equal(sales[..100], await ReadAsync("sales AT (VERSION => 0)"));
        await RunAsync("OPTIMIZE sales");
        await RunAsync("VACUUM sales RETAIN 0 HOURS");
        await cluster.Data.ReadTable<Sale>("sales").WriteTableAsync("copied", partitionBy: ["City"], cancellationToken: Token);
        await RunAsync("COPY copied TO 'store://main/copied.parquet'");

        await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync("COPY (SELECT 1) TO 'store://main/copied.parquet/below.csv'"));
        Assert.Equal(sales, await ReadAsync("'store://main/copied.parquet'"));
        Assert.Equal(csv, await stores.Server.RcloneAsync("cat", $"server:{url!.Split("://")[1]}/out/sales.csv"));
        await Assert.ThrowsAsync<FileStoreException>(() => cluster.Files.PutAsync(Stream.Null, "store://main/raw", null, Token));

        await RunAsync("INSERT INTO sales VALUES (-1, 'Oslo', '')");
        await RunAsync("DELETE FROM sales WHERE City = 'Oslo'");
        await RunAsync("VACUUM sales RETAIN 0 HOURS");
        using var copy = new TemporaryFolder();
        await stores.Server.RcloneAsync("copy", $"server:{url.Split("://")[1]}/tables/sales", copy.Path);
        Assert.NotEmpty(await ErasureTests.FilesWithTheSecretAsync(copy.Path, "York"));
        Assert.Empty(await ErasureTests.FilesWithTheSecretAsync(copy.Path, "Oslo"));
        Assert.Empty(Directory.GetFileSystemEntries(copy.Path, "*Oslo*", SearchOption.AllDirectories));
        Assert.Equal(sales, await ReadAsync("sales"));

        await RunAsync("DROP TABLE sales");
        await RunAsync("DROP TABLE copied");
        Assert.Empty(await cluster.Files.ListAsync("store://main/tables", recursive: true, Token));

        Task RunAsync(string statement) => cluster.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);

        Task<IReadOnlyList<Sale>> ReadAsync(string from) =>
            cluster.Sql.QueryAsync<Sale>(SqlQuery.FromText($"FROM {from} ORDER BY Id"), Token);
    }

    private sealed record Sale(long Id, string City, string Note);
}
