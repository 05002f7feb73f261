using System.Globalization;
using Cluster.Learning;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Data;

/// <summary>Three silo processes and a client that exchange their data only through SeaweedFS.</summary>
public sealed class SharedNothingTests : IDisposable
{
    private const int Rows = 60_000;
    private const string Input = "store://main/sales/*.csv";

    private readonly Sale[] _sales = [.. Enumerable.Range(0, Rows).Select(id => new Sale(id, $"city{id % 7}", id * 31 % 1000))];

    /// <summary>The client's files, which the silos may not read.</summary>
    private readonly TemporaryFolder _own = new();

    /// <summary>The only folder that the silos may read. It stays empty until a result is compared with that over local files.</summary>
    private readonly TemporaryFolder _local = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IEnumerable<Revenue> Revenues =>
        _sales.GroupBy(sale => sale.City).Select(city => new Revenue(city.Key, city.Sum(sale => sale.Price)));

    public void Dispose()
    {
        _own.Dispose();
        _local.Dispose();
    }

    [LongestFact(Timeout = 300_000)]
    public async Task Cluster_WithoutASharedFolder_RunsEveryKindOfWork_AndSurvivesAKilledWriter()
    {
        await using var server = await ObjectServer.TryStartAsync();
        Assert.SkipWhen(server is null, ObjectServer.WhyNot());
        var settings = new Dictionary<string, string>(server.Variables)
        {
            ["Cluster__Files__Folders"] = _local.Path,
            ["Cluster__Sql__SplitBytes"] = "0",
            ["Cluster__Learning__BlockBytes"] = "65536",
            ["Cluster__Learning__SplitBytes"] = "0",

            // The test blocks the write task in a record's getter, which that task calls only in a single-silo job.
            ["Cluster__Data__BytesPerSilo"] = $"{1 << 30}",
        };
        await using var silos = await SiloProcesses.StartShippedAsync(Token, settings);
        var cluster = await silos.ConnectAsync(Token);

        await PutAndStreamAsync(cluster, server);
        await RunPipelineAsync(cluster, server);
        await QueryAsync(cluster);
        await TrainAsync(cluster, server);
        await KillWriterAsync(cluster, server, silos);
    }

    private static string Csv(IEnumerable<Sale> sales) =>
        "Id,City,Price\n" + string.Concat(sales.Select(sale => $"{sale.Id},{sale.City},{sale.Price}\n"));

    private static string Widen(Sale sale) => $"row{sale.Id}".PadRight(200, 'x');

    private async Task PutAndStreamAsync(ClusterClient cluster, ObjectServer server)
    {
        var stream = await cluster.Streams.From(new CsvFiles<Sale>(Input)).To(new TableOutput<Sale>("sales")).StartAsync("load", Token);
        var files = _sales.Chunk(Rows / 3).Select((sales, i) => _own.Write($"sales/{i}.csv", Csv(sales))).ToList();

        await cluster.Files.PutAsync(files[0], "store://main/sales/0.csv", null, Token);
        await cluster.Files.PutAsync(files[1], $"{server.Url}/sales/1.csv", null, Token);
        await server.RcloneAsync("copy", files[2], "server:lake/sales");

        await server.RcloneAsync("check", "--download", _own.File("sales"), "server:lake/sales");
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.Events >= Rows);
        await stream.StopAsync(Token);
    }

    private async Task RunPipelineAsync(ClusterClient cluster, ObjectServer server)
    {
        await cluster.Data.ReadCsv<Sale>(Input).Where(sale => sale.Price > 900).WriteCsvAsync("store://main/out.csv", Token);

        Assert.Equal(Csv(_sales.Where(sale => sale.Price > 900)), await server.RcloneAsync("cat", "server:lake/out.csv"));
    }

    private async Task QueryAsync(ClusterClient cluster)
    {
        const string Totals = "SELECT City, sum(Price)::BIGINT AS Total";
        var result = await cluster.Sql.QueryAsync(SqlQuery.FromText($"{Totals} FROM '{Input}' GROUP BY City ORDER BY City"), Token);

        Assert.Equal(Revenues, result.Rows.Select(row => new Revenue((string)row[0]!, (long)row[1]!)));
        Assert.True(result.Plan!.Parts.DistinctBy(part => part.Silo).Count() > 1, result.Plan.Reason);
        Assert.Equal(_sales, await cluster.Sql.QueryAsync<Sale>(SqlQuery.FromText("FROM sales ORDER BY Id"), Token));
    }

    private async Task TrainAsync(ClusterClient cluster, ObjectServer server)
    {
        var ofFiles = await FitAsync(await cluster.Learning.ReadAsync(Input, null, Token));
        var ofTable = await FitAsync(await cluster.Learning.ReadTableAsync("sales", null, Token));
        await ofFiles.SaveOnnxAsync("store://main/model.onnx", Token);
        await server.RcloneAsync("copy", "server:lake/model.onnx", _own.Path);

        var expected = await FitAsync(await cluster.Learning.ReadAsync(_local.Write("sales.csv", Csv(_sales)), null, Token));
        Assert.Equal(expected.Bytes, await File.ReadAllBytesAsync(_own.File("model.onnx"), Token));
        Assert.Equal(expected.Bytes, ofTable.Bytes);

        static Task<TrainedModel> FitAsync(LearningTable table) =>
            new Pipeline(new OneHotEncoder(), new Ridge()).FitAsync(table.TrainTestSplit(randomState: 1).Train, "Price", null, Token);
    }

    private async Task KillWriterAsync(ClusterClient cluster, ObjectServer server, SiloProcesses silos)
    {
        var old = await server.RcloneAsync("cat", "server:lake/out.csv");
        var held = Directory.CreateDirectory(_own.File("held")).FullName;
        var writing = cluster.Data.ReadCsv<Sale>(Input)
            .Select(sale => new Line { Text = sale.Id == Rows - 1 ? held : Widen(sale) })
            .WriteCsvAsync("store://main/out.csv", Token);
        await Eventually.TrueAsync(() => writing.IsCompleted || Directory.GetFiles(held).Length > 0, "a silo writes the last row");
        Assert.Null(writing.Exception);
        Assert.True(await HasOpenUploadAsync(server));
        Assert.Equal(old, await server.RcloneAsync("cat", "server:lake/out.csv"));

        // The writer is a code worker, which ends with its silo.
        var status = await File.ReadAllLinesAsync($"/proc/{Path.GetFileName(Directory.GetFiles(held).Single())}/status", Token);
        var parent = status.Single(line => line.StartsWith("PPid:", StringComparison.Ordinal));
        var writer = int.Parse(parent["PPid:".Length..], CultureInfo.InvariantCulture);
        Assert.Single(silos.Silos.IntersectBy([writer], silo => silo.Id)).Kill();
        await writing;

        var expected = string.Join('\n', ["Text", .. _sales[..^1].Select(Widen), held, ""]);
        Assert.Equal(expected, await server.RcloneAsync("cat", "server:lake/out.csv"));
        await AwaitNoOpenUploadAsync(server);
    }

    private static async Task<bool> HasOpenUploadAsync(ObjectServer server) =>
        (await server.RcloneAsync("backend", "list-multipart-uploads", "server:lake")).Contains("UploadId", StringComparison.Ordinal);

    private static Task AwaitNoOpenUploadAsync(ObjectServer server) =>
        Eventually.TrueAsync(async () => !await HasOpenUploadAsync(server), "the dead silo's upload is aborted");

    /// <summary>
    /// The write task runs none of a pipeline's functions, but it reads each record's properties. Given a folder's path, this one blocks
    /// the first process that reads it, and creates a file there that is named after the process ID.
    /// </summary>
    private sealed record Line
    {
        public required string Text
        {
            get
            {
                if (Path.IsPathRooted(field) && Directory.GetFiles(field).Length == 0)
                {
                    File.Create(Path.Combine(field, $"{Environment.ProcessId}")).Dispose();
                    Thread.Sleep(Timeout.Infinite);
                }

                return field;
            }

            init;
        }
    }

    private sealed record Sale(int Id, string City, long Price);

    private sealed record Revenue(string City, long Total);
}
