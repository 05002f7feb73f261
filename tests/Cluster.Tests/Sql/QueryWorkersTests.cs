using System.Diagnostics;
using Cluster.Silo;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Tests.Cli;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Sql;

/// <summary>Tests the results, errors and recovery of query workers, without a cluster.</summary>
public sealed class QueryWorkersTests : IDisposable
{
    private const string Endless = "SELECT sum(hash(a.range + b.range)) FROM range(100000000) a, range(100000000) b";

    private readonly TemporaryFolder _folder = new();
    private readonly QueryWorkers _workers = Workers(new ClusterSqlOptions { Queries = 2 });

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _workers.Dispose();
        _folder.Dispose();
    }

    [LongestTheory]
    [InlineData("SELECT *\nFORM x", "syntax error at or near \"x\"", "LINE 2: FORM x\n             ^")]
    [InlineData("SELECT cty FROM (SELECT 1 AS city)", "\"cty\" not found", "LINE 1: SELECT cty FROM")]
    [InlineData("SELECT t.cty FROM 'bad.csv' t", "Table \"t\" does not have a column named \"cty\"", "LINE 1: SELECT t.cty FROM")]
    [InlineData("SELECT * FROM 'absent.csv'", "No files found that match the pattern \"absent.csv\"", "")]
    [InlineData("SELECT sum(a) FROM 'bad.csv'", "'x' in line 30002 of bad.csv", "does not fit")]
    [InlineData("SELECT * FROM 'bad.jsonl'", "bad.jsonl, line 4: unexpected character", "")]
    [InlineData("SELECT sum(a) FROM 'mixed.jsonl'", "line 30001 of mixed.jsonl", "'text'")]
    [InlineData("SELECT DATE '12000-01-01' AS far", "Column far has a value that no .NET type holds", "far::VARCHAR")]
    [InlineData("SELECT * FROM 'empty'", "The folder empty has no files", "read_csv")]
    public async Task Fault_InQueryOrFile_IsShownWithItsPlace(string query, string expected, string place)
    {
        File.WriteAllText(In("bad.csv"), "a,b\n" + string.Concat(Enumerable.Repeat("1,2\n", 30_000)) + "x,3\n");
        File.WriteAllText(In("bad.jsonl"), "{\"a\":1}\n\n{\"a\":2}\n{\"a\":oops}\n");
        File.WriteAllText(In("mixed.jsonl"), string.Concat(Enumerable.Repeat("{\"a\":1}\n", 30_000)) + "{\"a\":\"text\"}\n");
        Directory.CreateDirectory(In("empty"));

        var error = await ErrorAsync(query);

        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.Contains(place, error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task CsvFiles_WithoutRows_AreNamedAsTheCause_WithoutAStackTrace()
    {
        Directory.CreateDirectory(In("days"));
        File.WriteAllText(In("days/1.csv"), "");
        File.WriteAllText(In("days/2.csv"), "");

        var error = await ErrorAsync("SELECT count(*) FROM 'days/*.csv'");

        Assert.DoesNotContain("Stack Trace", error, StringComparison.Ordinal);
        Assert.Contains("Remove the empty files", error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task CsvRows_AfterManyEmptyFiles_AreRead()
    {
        for (var day = 10; day < 25; day++)
            File.WriteAllText(In($"{day}.csv"), "");
        File.WriteAllText(In("25.csv"), "id\n1\n2\n");

        Assert.Equal(2, (await TableAsync("FROM read_csv('*.csv', delim = ',')")).Rows.Count);
    }

    // If one of these statements did run, it would touch only this test's folder.
    [LongestTheory]
    [InlineData("COPY (SELECT 1) TO 'written.csv'")]
    [InlineData("EXPLAIN ANALYZE COPY (SELECT 1) TO 'written.csv'")]
    [InlineData("ATTACH 'written.db'")]
    [InlineData("INSTALL './written.duckdb_extension'")]
    [InlineData("LOAD './written.duckdb_extension'")]
    [InlineData("SET threads = 1")]
    [InlineData("PRAGMA enable_profiling")]
    [InlineData("CREATE TABLE t (a INT)")]
    [InlineData("EXPORT DATABASE 'written'")]
    [InlineData("SELECT 1; SELECT 2")]
    [InlineData("SELECT 1; COPY (SELECT 1) TO 'written.csv'")]
    [InlineData("SELECT * FROM enable_logging(storage = 'file', storage_path = 'written')")]
    public async Task Statement_ThatIsNoQuery_IsRefusedAndDoesNothing(string statement)
    {
        Assert.Matches("Only queries are answered|one query at a time|only queries are answered", await ErrorAsync(statement));
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder.Path));
    }

    [LongestTheory]
    [InlineData("VALUES (1), (2)", 2)]
    [InlineData("FROM range(3)", 3)]
    [InlineData("DESCRIBE SELECT 1 AS a, 2 AS b", 2)]
    [InlineData("EXPLAIN SELECT 1", 1)]
    [InlineData("WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 5) SELECT * FROM t", 5)]
    [InlineData("PIVOT (VALUES ('a', 1), ('b', 2)) t(k, v) ON k IN ('a', 'b') USING sum(v)", 1)]
    [InlineData("SELECT * FROM 'data'", 3)]
    [InlineData("SELECT * FROM 'data/deep/*.jsonl'", 1)]
    public async Task Query_OfAnyForm_IsAnswered(string query, int rows)
    {
        Directory.CreateDirectory(In("data/deep"));
        File.WriteAllText(In("data/a.csv"), "n\n1\n2\n");
        File.WriteAllText(In("data/b.csv"), "n\n3\n");
        if (query.Contains("deep", StringComparison.Ordinal))
            File.WriteAllText(In("data/deep/c.jsonl"), "{\"n\":4}\n");

        Assert.Equal(rows, (await TableAsync(query)).Rows.Count);
    }

    [LongTheory]
    [InlineData("outside.csv")]
    [InlineData("allowed/../outside.csv")]
    [InlineData("out*.csv")]
    public async Task File_OutsideTheAllowedFolders_IsNotConvertedEither(string name)
    {
        File.WriteAllText(In("outside.csv"), "a;b\n1,5;2,5\n");
        using var workers = Workers(new ClusterSqlOptions { Folders = { Directory.CreateDirectory(In("allowed")).FullName } });

        Assert.Contains("Cluster:Sql:Folders", (await AskAsync(workers, $"FROM '{In(name)}'")).Error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task List_MayHoldNull() =>
        Assert.Equal(
            [new List<object?> { 1, null }, new List<object?> { new List<object?> { "a", null }, null }],
            Assert.Single((await TableAsync("SELECT [1, NULL], [['a', NULL], NULL]")).Rows));

    [LongFact]
    public async Task Query_ThatNeedsMoreThanItMay_FailsAlone()
    {
        using var workers = Workers(new ClusterSqlOptions { MemoryBytes = 64 << 20, SpillBytes = 0, Threads = 1 });
        var greedy = AskAsync(workers, "SELECT count(*) FROM (SELECT DISTINCT hash(range) FROM range(50000000))");
        var modest = AskAsync(workers, "SELECT 1");

        Assert.Contains("more than it may use: 64 MiB of memory", (await greedy).Error, StringComparison.Ordinal);
        Assert.NotNull((await modest).Table);
    }

    [LongFact]
    public async Task Query_BeyondItsTimeOrSize_IsStoppedWithTheSettingsName()
    {
        using var brief = Workers(new ClusterSqlOptions { TimeLimit = TimeSpan.FromSeconds(1) });
        using var small = Workers(new ClusterSqlOptions { MaxResultBytes = 1 << 20 });

        Assert.Contains("Cluster:Sql:TimeLimit", (await AskAsync(brief, Endless)).Error, StringComparison.Ordinal);
        Assert.Contains("Cluster:Sql:MaxResultBytes", (await AskAsync(small, "FROM range(1000000)")).Error, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task TextFile_CopiedWhenTheCacheIsFull_EvictsTheOlderCopy()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Files are copied only on Linux.");
        using var workers = Workers(new ClusterSqlOptions { Queries = 1, CopyBytes = 5 << 20 });
        await File.WriteAllLinesAsync(In("a.csv"), Enumerable.Range(0, 140_000).Select(_ => $"x{Guid.NewGuid():N}").Prepend("id"), Token);
        File.Copy(In("a.csv"), In("b.csv"));

        await Eventually.TrueAsync(() => IsCopiedAsync("a.csv"), "the first file is copied");
        await Eventually.TrueAsync(() => IsCopiedAsync("b.csv"), "the second file is copied");

        Assert.False(await IsCopiedAsync("a.csv"));

        async Task<bool> IsCopiedAsync(string file) =>
            SqlTable.Read((await AskAsync(workers, $"EXPLAIN FROM '{file}'")).Table!).Rows[0][1] is string plan
                && plan.Contains("PARQUET", StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task TextFile_ThatIsReadAgain_IsCopied_AndNeverReadInAnOldVersion()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not tell whether a file has certainly not changed.");
        using var workers = Workers(new ClusterSqlOptions { Queries = 1 });
        var file = new FileInfo(In("large.csv"));
        await File.WriteAllLinesAsync(
            file.FullName,
            Enumerable.Range(0, 500_000).Select(i => $"{i % 10},text {i % 10},{(i % 5 == 0 ? "-" : "")}0.0").Prepend("n,text,zero"),
            Token);
        await SqlCluster.UntilAsync(async () => (await PlanAsync()).Contains("PARQUET", StringComparison.Ordinal), Token);
        Assert.Equal(2_250_000, await SumAsync("SELECT sum(n)::BIGINT FROM 'large.csv'"));
        Assert.Equal(100_000, await SumAsync("SELECT count(*) FROM 'large.csv' WHERE signbit(zero)"));

        // Change the content, but keep the length and the modification time.
        var time = file.LastWriteTimeUtc;
        await using (var writing = file.Open(FileMode.Open))
        {
            writing.Position = "n,text,zero\n".Length;
            writing.WriteByte((byte)'7');
        }

        file.LastWriteTimeUtc = time;
        Assert.Equal(2_250_007, await SumAsync("SELECT sum(n)::BIGINT FROM 'large.csv'"));

        // The Parquet copy has a different name, but the query must still see the original one.
        await SqlCluster.UntilAsync(async () => (await PlanAsync()).Contains("PARQUET", StringComparison.Ordinal), Token);
        Assert.Equal(2_250_007, await SumAsync("SELECT sum(large.n)::BIGINT FROM 'large.csv' WHERE filename = 'large.csv'"));

        async Task<string> PlanAsync() =>
            (string)SqlTable.Read((await AskAsync(workers, "EXPLAIN SELECT sum(n) FROM 'large.csv'")).Table!).Rows[0][1]!;
        async Task<long> SumAsync(string query) => (long)SqlTable.Read((await AskAsync(workers, query)).Table!).Rows[0][0]!;
    }

    /// <summary>By default, silos exchange rows only when that is faster than reading them.</summary>
    [LongestTheory]
    [InlineData("SELECT carrier, count(*) FROM 'trips' GROUP BY carrier", "each part aggregates")]
    [InlineData("SELECT carrier, median(delay) FROM 'trips' GROUP BY carrier", "keeps the rows of its keys")]
    [InlineData("SELECT rank() OVER (PARTITION BY carrier ORDER BY id) FROM 'trips'", "keeps the rows of its keys")]
    [InlineData("SELECT count(*) FROM 'airports.csv' LEFT JOIN 'trips' ON origin = iata", "cannot be divided")]
    [InlineData("SELECT state, median(latitude) FROM 'airports.csv' GROUP BY state", "each part gives the values")]
    public async Task Rows_OfParquetFiles_AreNotExchangedOnFewSilos(string query, string how)
    {
        var frame = await _workers.AskAsync(
            new SqlQuestion(query, new byte[4], QueryFiles.Folder, int.MaxValue), request => request with { AnalyseFrom = 0 }, Token);
        var split = SplitQuery.Create(
            QueryAnalysis.Read(frame.Content),
            new Sharing(Silos: 2, int.MaxValue, FewRows: 100_000, ExchangesAll: false),
            out var obstacle);

        Assert.Contains(how, split?.How ?? obstacle, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Folders_WhenGiven_AreAllThatAQueryReads()
    {
        Directory.CreateDirectory(In("open"));
        File.WriteAllText(In("open/a.csv"), "n\n1\n");
        File.WriteAllText(In("closed.csv"), "n\n1\n");
        using var workers = Workers(new ClusterSqlOptions { Folders = { In("open") } });

        Assert.NotNull((await AskAsync(workers, "FROM 'open/a.csv'")).Table);
        Assert.NotNull((await AskAsync(workers, "FROM 'open'")).Table);
        foreach (var closed in new[] { "closed.csv", "open/../closed.csv", "clos*.csv" })
            Assert.Contains("Cluster:Sql:Folders", (await AskAsync(workers, $"FROM '{closed}'")).Error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Worker_WhosePartStoresTooMuch_NamesTheLimit()
    {
        using var worker = await StartWorkerAsync(
            Request("SELECT hash(range) FROM range(100000000000)") with { StoreAs = ["hash"], StoreBytes = 1 << 20 });

        var answer = await WorkerFrame.ReadAsync(worker.StandardOutput.BaseStream, Token);
        worker.StandardInput.Close();
        await worker.WaitForExitAsync(Token);

        Assert.Contains("gives more than 1 MiB", System.Text.Encoding.UTF8.GetString(answer.Content), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Worker_WhoseSiloIsGone_EndsDuringAQuery()
    {
        using var worker = await StartWorkerAsync(Request(Endless));

        // Simulates a killed silo, whose end of the pipe the OS closes.
        worker.StandardInput.Close();

        await worker.WaitForExitAsync(Token);
    }

    [LongFact]
    public async Task Silo_WithoutTheWorker_SaysWhatIsMissing()
    {
        using var workers = new QueryWorkers(Options.Create(new ClusterSqlOptions { Worker = In("none.dll") }), TimeProvider.System);

        Assert.Contains("Cluster:Sql:Worker", (await AskAsync(workers, "SELECT 1")).Error, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Worker_IsThereBeforeTheFirstQuery_AndStays_OnlyWhenAskedFor(bool keepWorker, int expected)
    {
        var (options, time) =
            (Options.Create(new ClusterSqlOptions { Worker = QueryFiles.Worker, KeepWorker = keepWorker }), new FakeTimeProvider());
        using var workers = new QueryWorkers(options, time);
        using var first = new FirstWorker(workers, options, NullLogger<FirstWorker>.Instance);
        await first.StartAsync(Token);
        await first.ExecuteTask!;
        Assert.Equal(expected, workers.Idle);

        await Task.WhenAll(AskAsync(workers, "SELECT 1"), AskAsync(workers, "SELECT 2"));
        time.Advance(TimeSpan.FromMinutes(3));
        await SqlCluster.UntilAsync(() => workers.Idle == expected, Token);
    }

    private string In(string name) => Path.Combine(_folder.Path, name);

    private WorkerRequest Request(string text) => new()
    {
        Text = text,
        Folder = _folder.Path,
        Parameters = new byte[4],
        MaxRows = 1,
        MaxResultBytes = 1 << 20,
        MemoryBytes = 64 << 20,
        SpillBytes = 0,
        Threads = 1,
        Folders = [],
    };

    private async Task<Process> StartWorkerAsync(WorkerRequest request)
    {
        var worker = Process.Start(new ProcessStartInfo("dotnet", [QueryFiles.Worker, In("spill")])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await new WorkerFrame(WorkerFrameKind.Request, request.ToBytes()).WriteAsync(worker.StandardInput.BaseStream, Token);
        return worker;
    }

    private static QueryWorkers Workers(ClusterSqlOptions options)
    {
        options.Worker = QueryFiles.Worker;
        return new QueryWorkers(Options.Create(options), TimeProvider.System);
    }

    private async Task<SqlTable> TableAsync(string query)
    {
        var answer = await AskAsync(_workers, query);
        Assert.Null(answer.Error);
        return SqlTable.Read(answer.Table!);
    }

    private async Task<string> ErrorAsync(string query) =>
        (await AskAsync(_workers, query)).Error ?? throw new InvalidOperationException($"{query} was answered.");

    private Task<SqlAnswer> AskAsync(QueryWorkers workers, string query) =>
        workers.RunAsync(new SqlQuestion(query, new byte[4], _folder.Path, int.MaxValue), Token);
}
