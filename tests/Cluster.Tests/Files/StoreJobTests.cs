using System.IO.Compression;
using System.Text;
using Cluster.Data;
using Cluster.Silo.Files;
using Cluster.Streams;
using Cluster.Tests.Data;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;

namespace Cluster.Tests.Files;

[Collection(nameof(StoreSilos))]
public sealed class StoreJobTests(StoreSilos silos)
{
    private static readonly string Words = string.Concat(Enumerable.Range(0, 30_000).Select(i => $"caf\u00E9 w{i % 977} x{i}\n"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterData Data => silos.Client.Data;

    [LongTheory]
    [InlineData("store://main/", "words")]
    [InlineData("store://archive/", "words/**/*.txt")]
    [InlineData("s3://bucket/lake/", "words/plain.txt")]
    public async Task WordCount_OverAStore_EqualsThatOverLocalFiles_AndCachesNothing(string store, string key)
    {
        silos.Folder.Write("words/plain.txt", Words + "no line feed");
        silos.Folder.Write("words/empty.txt");
        silos.Folder.Write("words/.hidden.txt", "hidden");
        File.WriteAllText(silos.Folder.Write("words/deep/wide.txt"), Words, Encoding.Unicode);
        using (var gzip = new GZipStream(File.Create(silos.Folder.File("words/packed.gz")), CompressionLevel.Fastest))
            gzip.Write(Encoding.UTF8.GetBytes(Words));

        var cached = silos.CachedBytes;
        var local = await CountAsync(silos.Folder.File(key), silos.Folder.File("local.tsv"));
        var stored = await CountAsync(store + key, "store://main/new/folder/stored.tsv");

        Assert.Equal((local.Sha256, local.Files, cached), (stored.Sha256, stored.Files, silos.CachedBytes));
        Assert.Equal(Read("local.tsv"), Read("new/folder/stored.tsv"));
    }

    [LongFact]
    public void Split_OfAStoredFile_TakesOneRequestForItsStartAndOneForItsLines()
    {
        silos.Folder.Write("split.txt", Words);
        var file = new StoreInputs(new([silos.Store]), Token).Find("store://main/split.txt")!;
        using var reader = new LineReader(new FileRange(file, 1000, 500_000), 4096, 4096);

        while (reader.TryRead(out var lines))
            Assert.True(lines.IndexOf("caf"u8) == 0);

        Assert.Equal(-2, silos.Failures["seek split.txt"]);
    }

    [LongFact]
    public async Task Pipeline_OverFilesOfOtherPrograms_EqualsThatOverLocalFiles()
    {
        foreach (var name in new[] { "openpyxl.xlsx", "sales.csv.zst", "duckdb-snappy.parquet", "arrow-pages2-zstd.parquet" })
        {
            var key = $"pipelines/{name}";
            await silos.PutSampleAsync(key);
            var local = await ReadAsync(silos.Folder.File(key));

            Assert.NotEmpty(local);
            Assert.Equal(local, await ReadAsync($"store://main/{key}"));
        }

        Task<IReadOnlyList<Key>> ReadAsync(string path) =>
            (Path.GetExtension(path) == ".parquet" ? Data.ReadParquet<Key>(path) : Data.ReadCsv<Key>(path, new() { Sheet = "Sales" }))
                .ToListAsync(Token);
    }

    [LongFact]
    public async Task Pipeline_OverHiveFolders_WritesFilesThatReadBack()
    {
        silos.Folder.Write("hive/city=New%20York/a.csv", "id\n1\n2\n");
        silos.Folder.Write("hive/city=Bonn/a.csv", "id\n3\n");
        silos.Folder.Write("hive/_temporary/city=Bonn/a.csv", "id\n4\n");
        silos.Folder.Write("hive/_SUCCESS");

        await Data.ReadCsv<Sale>("s3://bucket/lake/hive").WriteParquetAsync("store://main/sales.parquet", Token);
        await Data.ReadParquet<Sale>("store://main/sales.parquet").WriteJsonAsync("s3://bucket/lake/sales.json", Token);

        Assert.Equal(
            [new(3, "Bonn"), new(1, "New York"), new Sale(2, "New York")],
            await Data.ReadJson<Sale>("store://main/sales.json").ToListAsync(Token));
    }

    [LongTheory]
    [InlineData("store://main/none/*.txt", null, "No file matches store://main/none/*.txt")]
    [InlineData("store://other/a.txt", null, "Cluster:Stores:other:Url")]
    [InlineData("store://main/../a.txt", null, "is invalid")]
    [InlineData("store://main/in/a.txt", "store://archive/out.tsv", "is read-only")]
    [InlineData("store://main/in/a.txt", "store://other/out.tsv", "Cluster:Stores:other:Url")]
    [InlineData("store://main/in/a.txt", "store://main/in", "is a folder")]
    [InlineData("store://main/in/a.txt", "store://main", "is a folder")]
    [InlineData("store://main/in", "s3://bucket/lake/in/a.txt", "is among the inputs")]
    public async Task Job_WithABadStorePath_FailsWithTheReason(string input, string? output, string reason)
    {
        silos.Folder.Write("in/a.txt", "a");

        Assert.Contains(reason, (await Assert.ThrowsAsync<JobFailedException>(() => CountAsync(input, output))).Message);
        Assert.Equal("a", Read("in/a.txt"));
    }

    [LongFact]
    public async Task Job_WhoseInputIsReplaced_FailsByName_AndKeepsTheOldOutput()
    {
        var gate = silos.Folder.Write("gate");
        silos.Folder.Write("replaced.txt", Words);
        silos.Folder.Write("replaced.tsv", "old");
        var options = new MapReduceOptions
        {
            Paths = ["store://main/replaced.txt"],
            Output = "store://main/replaced.tsv",
            SplitBytes = 64 << 10,
            Mapper = typeof(GatedMapper).FullName!,
            Reducer = typeof(WordCountReducer).FullName!,
            Settings = new Dictionary<string, string> { ["gate"] = gate },
        };
        Assert.Null(await Data.CheckAsync(options, Token));
        var job = await Data.StartAsync(options, Token);
        await Eventually.GivesAsync(() => job.GetStatusAsync(Token), status => status.State == JobState.Running);

        await silos.Store.PutAsync("replaced.txt", Encoding.UTF8.GetBytes(Words.Replace('x', 'y')), Token);
        File.Delete(gate);

        var failure = await Assert.ThrowsAsync<JobFailedException>(() => job.WaitAsync(Token));
        Assert.Contains("store://main/replaced.txt changed", failure.Message);
        Assert.DoesNotContain("times", failure.Message);
        Assert.Equal("old", Read("replaced.tsv"));
    }

    [LongTheory]
    [InlineData("find pipelines/duckdb-snappy.parquet", 2)]
    [InlineData("seek pipelines/duckdb-snappy.parquet", 7)]
    [InlineData("put retried.csv", 2)]
    public async Task Job_WhenTheStoreFailsForAWhile_Retries(string request, int failures)
    {
        await silos.PutSampleAsync("pipelines/duckdb-snappy.parquet");
        var sales = Data.ReadParquet<Key>("store://main/pipelines/duckdb-snappy.parquet");
        await sales.WriteCsvAsync(silos.Folder.File("expected.csv"), Token);
        silos.Folder.Write("retried.csv", "old");

        silos.Failures[request] = 1000;
        var failure = await Assert.ThrowsAsync<JobFailedException>(() => sales.WriteCsvAsync("store://main/retried.csv", Token));
        Assert.Contains("connection reset", failure.Message);
        Assert.Equal("old", Read("retried.csv"));

        silos.Failures[request] = failures;
        await sales.WriteCsvAsync("store://main/retried.csv", Token);
        Assert.Equal(Read("expected.csv"), Read("retried.csv"));
    }

    [LongFact]
    public async Task Job_WhoseAttemptsLeaveUploadsOpen_AbortsThem()
    {
        silos.Folder.Write("large.txt", Words);
        var large = Data.ReadText("store://main/large.txt").Select(line => new Sale(line.Length, line.PadRight(300, '-')));
        (silos.Failures["part large.csv"], silos.Failures["complete large.csv"], silos.Failures["abort large.csv"]) = (1, 1, 2);

        await large.WriteCsvAsync("store://main/large.csv", Token);
        await large.WriteCsvAsync(silos.Folder.File("large-local.csv"), Token);

        Assert.Equal(Read("large-local.csv"), Read("large.csv"));
        await Eventually.GivesAsync(() => silos.Store.ListUploadsAsync("large.csv", Token), open => open.Count == 0);
        Assert.Equal(-2, silos.Failures["abort large.csv"]);
    }

    [LongFact]
    public async Task Job_WithAnOutputInAStore_NeedsTheRuleForFiles()
    {
        using var certificates = new TestCertificates();
        await using var cluster = new EmbeddedCluster();
        await cluster.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = silos.Folder.Path,
            ["Cluster:Access:billing"] = "jobs, files:main/billing/*",
        });
        var billing = await cluster.StartClientAsync(settings: certificates.Issue("billing"));
        silos.Folder.Write("orders/a.txt", "a");

        await WriteAsync("billing/a.tsv");
        var refusal = await Assert.ThrowsAsync<AccessDeniedException>(() => WriteAsync("orders/a.tsv"));
        await Assert.ThrowsAsync<ArgumentException>(() => WriteAsync("billing/../orders/a.tsv"));

        Assert.Contains("files:main/orders/a.tsv", refusal.Message);
        Assert.Equal(("a\t1\n", false), (Read("billing/a.tsv"), File.Exists(silos.Folder.File("orders/a.tsv"))));

        Task WriteAsync(string key) =>
            billing.Data.WordCountAsync(new() { Paths = ["store://main/orders"], Output = $"store://main/{key}" }, null, Token);
    }

    [LongFact]
    public async Task Stream_OverAStore_WaitsAtAReplacedFile_UntilItIsSkipped()
    {
        var streams = silos.Client.Streams;
        silos.Failures["open events/1.txt"] = 3;
        await silos.Store.PutAsync("events/1.txt", "a\na"u8.ToArray(), Token);
        var stream = await streams.From(new TextFiles("store://main/events/[12].txt")).CountByKey().ToView("events")
            .StartAsync("events", Token);
        await ShowsAsync("[a, 2]");

        await silos.Store.PutAsync("events/1.txt", "b\na\na\n"u8.ToArray(), Token);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.Problem?.Contains("1.txt was replaced") == true);
        Assert.Equal("store://main/events/1.txt", (await stream.SkipAsync(Token)).Place);
        await silos.Store.PutAsync("events/2.txt", "c\n"u8.ToArray(), Token);

        await ShowsAsync("[a, 2][c, 1]");
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.Problem is null);
        await stream.StopAsync(Token);

        Task ShowsAsync(string expected) => Eventually.GivesAsync(
            () => streams.ReadViewAsync<KeyValuePair<string, long>>("events", Token),
            rows => string.Concat(rows.OrderBy(row => row.Key, StringComparer.Ordinal)) == expected);
    }

    [LongFact]
    public async Task Stream_WithAFileSinkInAStore_IsRefusedAtItsStart()
    {
        var copy = silos.Client.Streams.From(new CsvFiles<Sale>("store://main/hive")).To(new CsvOutput<Sale>("store://main/copy.csv"));

        Assert.Contains("TableOutput", (await Assert.ThrowsAsync<ArgumentException>(() => copy.StartAsync("copy", Token))).Message);
    }

    private string Read(string key) => File.ReadAllText(silos.Folder.File(key));

    private Task<JobResult> CountAsync(string input, string? output) =>
        Data.WordCountAsync(new() { Paths = [input], Output = output, SplitBytes = 64 << 10 }, null, Token);

    private sealed record Key(long Id);

    private sealed record Sale(int Id, string City);
}
