using Cluster.Silo;
using Cluster.Silo.Sql.Parts;
using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

/// <summary>Tests distributed writes. In a statement, @ is a CSV file and # is the test's table.</summary>
public sealed class SharedWriteTests : IClassFixture<SharedWriteTests.WritingCluster>
{
    private const int Rows = 24_000;
    private const string Load = "CREATE TABLE # PARTITIONED BY (p) AS FROM @";

    /// <summary>With a limit, one silo writes the rows.</summary>
    private const string OnOneSilo = " LIMIT 1000000000";

    private readonly WritingCluster _cluster;
    private readonly string _name = $"t{Guid.NewGuid():N}";
    private readonly string _input;

    public SharedWriteTests(WritingCluster cluster)
    {
        (_cluster, _input, cluster.OnPart) = (cluster, Path.Combine(cluster.StoreFolder, $"{_name}.csv"), null);
        string[] partitions = ["a/b", "NULL", "", "it's"];

        // Most line breaks are within quotes, and are followed by what looks like a row.
        File.WriteAllText(_input, string.Concat(Enumerable.Range(0, Rows)
            .Select(n => $"{n},{partitions[n % 4]},{n % 7}.10,{n}.125,\"\"\"{n}\"\",\n1,a,1.1,2.5,\"\"\n2,b,1.1,2.5,x\n\"\n")
            .Prepend("id,p,version,amount,note\n")));
    }

    private string[] DataFiles => Path.Combine(_cluster.StoreFolder, "tables", _name) is var folder && Directory.Exists(folder)
        ? Directory.GetFiles(folder, "*.parquet", SearchOption.AllDirectories)
        : [];

    [LongestTheory]
    [InlineData(Load, 8)]
    [InlineData("CREATE TABLE # AS SELECT id, id, id + 1, version::VARCHAR AS v, [id::HUGEINT] AS list FROM @", 2)]
    [InlineData("CREATE TABLE # (a, b) AS SELECT id // 2, sum(id) FROM @ GROUP BY 1", 2)]
    [InlineData("CREATE TABLE # AS SELECT a.id, b.note FROM @ a FULL JOIN @ b ON a.id = b.id", 2)]
    [InlineData("CREATE TABLE # PARTITIONED BY (p, d) AS SELECT id, p, DATE '2026-01-02' AS d FROM @ WHERE id % 1001 = 0", 4)]
    [InlineData("CREATE TABLE # AS FROM @ WHERE id % 1001 = 0", 1)]
    [InlineData("CREATE TABLE # AS FROM @ WHERE id < 0", 0)]
    public async Task Create_ByParts_GivesTheTableOfOneSilo(string statement, int files)
    {
        await CompareAsync(statement);

        Assert.Equal(files, DataFiles.Length);
    }

    [LongFact]
    public async Task Files_OfUnequalLength_GiveEachPartHalfOfTheRows()
    {
        var folder = Path.Combine(_cluster.StoreFolder, _name);
        string[] texts = ["id,p,version,amount,note\n-1,a,1,1,x\n", await File.ReadAllTextAsync(_input, Token)];
        foreach (var (index, text) in texts.Append("p,id,version,amount,note\nb,-2,1,1,y").Index())
            await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory($"{folder}/k={index}").FullName, "a.csv"), text, Token);

        await CompareAsync($"CREATE TABLE # AS FROM 'store://main/{_name}'");

        Assert.Equal(2, DataFiles.Length);
        Assert.InRange((double)new FileInfo(DataFiles[0]).Length / new FileInfo(DataFiles[1]).Length, 0.8, 1.25);
    }

    /// <summary>The long value spans the middle of the file. Its lines are no complete rows, or the file would be refused.</summary>
    [LongTheory]
    [InlineData(1, true)]
    [InlineData(150_000, false)]
    public async Task Quotes_BeyondTheSample_AreDividedOnlyBetweenRows(int lines, bool isShared)
    {
        var rows = Enumerable.Range(0, Rows).Select(n => $"{n},unquoted").Prepend("id,p");
        await File.WriteAllLinesAsync(_input, [.. rows, "1,\"a", .. Enumerable.Repeat("2,b,", lines), "3,c\"", "4,d"], Token);

        var result = await RunAsync("CREATE TABLE # AS FROM @");

        Assert.Equal((Rows + 2, isShared), (result.Rows, IsShared(result)));
    }

    /// <summary>The subtotal begins at the last byte of the first MiB, or in the second half of the file.</summary>
    [LongestTheory]
    [InlineData(262_142)]
    [InlineData(500_000)]
    public async Task Subtotal_InAnyPart_IsLeftOut(int above)
    {
        var rows = Enumerable.Repeat("a,1\n", 600_000).ToList();
        rows.Insert(above, $"Total,{above}\n");
        await File.WriteAllTextAsync(_input, string.Concat(rows.Prepend("item,v\n")), Token);

        Assert.Equal(600_000, (await RunAsync("CREATE TABLE # AS FROM @")).Rows);
    }

    [LongFact]
    public async Task Insert_ByParts_ConvertsLikeOneSilo()
    {
        const string Columns = "(note TEXT, id INT NOT NULL, p TEXT, version TEXT, amount DECIMAL(9,2), absent DATE) PARTITIONED BY (p)";
        await RunAsync($"CREATE TABLE # {Columns}");
        await RunAsync($"CREATE TABLE #_whole {Columns}");

        var result = await CompareAsync("INSERT INTO # BY NAME FROM @");
        await CompareAsync("INSERT INTO # FROM #");

        Assert.Empty(result.Warnings);
        Assert.Equal("1.10,1.13; 1.10,1.13", await RowsAsync("SELECT version, amount FROM # WHERE id = 1"));
    }

    [LongestTheory]
    [InlineData("csv", "", "true", true)]
    [InlineData("csv", "", "id > 20000", true)]
    [InlineData("csv", "(HEADER false)", "id > 20000", true)]
    [InlineData("csv", "", "id < 0", true)]
    [InlineData("jsonl", "", "true", true)]
    [InlineData("jsonl", "", "id > 20000", true)]
    [InlineData("json", "(ARRAY)", "true", false)]
    [InlineData("csv.zst", "", "id < 9", false)]
    public async Task Copy_ToText_HasTheBytesOfOneSilo(string format, string options, string filter, bool isShared)
    {
        var shared = await RunAsync($"COPY (FROM @ WHERE {filter}) TO '{_input}.a.{format}' {options}");
        var whole = await RunAsync($"COPY (FROM @ WHERE {filter}{OnOneSilo}) TO '{_input}.b.{format}' {options}");

        Assert.Equal((isShared, whole.Rows), (IsShared(shared), shared.Rows));
        Assert.Equal(
            await File.ReadAllBytesAsync($"{_input}.b.{format}", Token), await File.ReadAllBytesAsync($"{_input}.a.{format}", Token));
    }

    [LongestTheory]
    [InlineData("true")]
    [InlineData("id > 20000")]
    public async Task Copy_ToParquet_HasTheRowsInOrder(string filter)
    {
        var result = await RunAsync($"COPY (FROM @ WHERE {filter}) TO '{_input}.parquet' (ROW_GROUP_SIZE 2048)");

        Assert.True(IsShared(result), result.Plan!.Reason);
        Assert.Equal(await RowsAsync($"FROM @ WHERE {filter} ORDER BY id"), await RowsAsync($"FROM '{_input}.parquet'{OnOneSilo}"));

        // This reads the Bloom filters.
        Assert.Equal("999", await RowsAsync($"SELECT count(*) FROM '{_input}.parquet' WHERE p = 'a/b' AND id > 20000"));
    }

    [LongFact]
    public async Task Value_ThatWidensAColumnInTheLastPart_WidensTheTable()
    {
        await File.AppendAllTextAsync(_input, "0.5,NULL,1,1,x\n", Token);

        await RunAsync(Load);

        Assert.Equal($"{Rows + 1},0.5", await RowsAsync("SELECT count(*), sum(id % 1) FROM #"));
    }

    [LongFact]
    public async Task Row_ThatFailsTheLastPart_GivesTheErrorOfOneSilo()
    {
        await File.AppendAllTextAsync(_input, "1,2,3,4,5,6,7\n", Token);

        var shared = await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync(Load));
        var whole = await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync(Load + OnOneSilo));

        Assert.Equal(whole.Message, shared.Message);
        Assert.Null(await _cluster.FindAsync(_name));
    }

    [LongFact]
    public async Task Part_ThatIsLostAfterItsUpload_AddsNoRowsOrFiles()
    {
        var ended = 0;
        _cluster.OnPart = async (call, part) =>
        {
            await call.Invoke();
            if (call.Result is SqlPartAnswer answer && Interlocked.Increment(ref ended) == 1)
            {
                await ((ISqlPartHost)call.Grain).DropAsync([part.Id]);
                call.Result = answer with { Rows = null };
            }
        };

        await CompareAsync(Load);

        Assert.Equal((4, 8), (ended, DataFiles.Length));
    }

    [LongTheory]
    [InlineData("main/elsewhere", "the store main is not the same on all silos")]
    [InlineData("data/tables", "is read-only")]
    public async Task Part_OnASiloThatDiffers_LeavesTheWriteToOneSilo(string folder, string reason)
    {
        _cluster.OnPart = (call, part) =>
        {
            if (part.Write is { Table: { } table } write && part.Slice.Contains("\"To\":null", StringComparison.Ordinal))
            {
                table = table with { Location = table.Location.Replace("main/tables", folder, StringComparison.Ordinal) };
                call.Request.SetArgument(0, part with { Write = write with { Table = table } });
            }

            return call.Invoke();
        };

        var result = await RunAsync(Load);

        Assert.Contains(reason, result.Plan!.Reason, StringComparison.Ordinal);
        Assert.Equal($"{Rows},{Rows}", await RowsAsync("SELECT count(*), count(DISTINCT id) FROM #"));
    }

    [LongestTheory]
    [InlineData("CREATE TABLE # AS FROM '#.csv'", "9")]
    [InlineData("CREATE TABLE # AS FROM '#.csv'", "99")]
    [InlineData("CREATE TABLE # AS SELECT b.v FROM '#.csv' a FULL JOIN '#.csv' b ON a.id = b.id", "9")]
    [InlineData("CREATE TABLE # AS SELECT sum(v) AS v FROM '#.csv'", "9")]
    [InlineData("SELECT sum(v) FROM '#.csv'", "9")]
    public async Task Part_OnASiloWithAnotherFile_GivesTheResultOfOneSilo(string text, string otherValue)
    {
        using var otherDisk = new TemporaryFolder();
        var other = otherDisk.File($"{_name}.csv");
        File.WriteAllLines(_input, Enumerable.Range(0, Rows).Select(n => $"{n},1").Prepend("id,v"));
        File.WriteAllLines(other, Enumerable.Range(0, Rows).Select(n => $"{n},{otherValue}").Prepend("id,v"));

        // Either the length or the time differs.
        File.SetLastWriteTimeUtc(other, File.GetLastWriteTimeUtc(_input).AddDays(otherValue.Length == 1 ? -1 : 0));
        _cluster.OnPart = (call, part) =>
        {
            if (part.Slice.Contains("\"To\":null", StringComparison.Ordinal))
                call.Request.SetArgument(0, part with { Question = part.Question with { Folder = otherDisk.Path } });
            return call.Invoke();
        };
        var query = SqlQuery.FromText(Expand(text));
        query.Folder = _cluster.StoreFolder;

        var written = query.Writes ? await _cluster.Client.Sql.ExecuteAsync(query, Token) : null;
        var sum = await _cluster.Client.Sql.QueryAsync(query.Writes ? SqlQuery.FromText(Expand("SELECT sum(v) FROM #")) : query, Token);

        Assert.Equal($"{Rows}", $"{sum.Rows[0][0]}");
        Assert.Contains("has changed, or is not the same on all silos", (written?.Plan ?? sum.Plan)!.Reason, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Part_ThatFindsMoreFiles_LeavesTheWriteToOneSilo()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_cluster.StoreFolder, _name)).FullName;
        File.Copy(_input, $"{folder}/a.csv");
        _cluster.OnPart = (call, part) =>
        {
            File.Copy(_input, $"{folder}/{Guid.NewGuid():N}.csv");
            return call.Invoke();
        };

        var result = await RunAsync($"CREATE TABLE # AS FROM '{folder}/*.csv'");

        Assert.Contains($"{_name} has changed, or is not the same on all silos", result.Plan!.Reason, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Statement_CanceledAfterItsParts_LeavesNoTableAndNoFiles()
    {
        var grain = _cluster.Client.Grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid());
        await StatementRetryTests.AskAsync(grain, StatementRetryTests.Order(Expand(Load)));
        Assert.Equal(8, DataFiles.Length);
        var files = DataFiles;

        await grain.CancelAsync(Token);

        await SqlCluster.UntilAsync(() => !Array.Exists(files, File.Exists), Token);
        Assert.Null(await _cluster.FindAsync(_name));
    }

    [LongFact]
    public async Task Partition_ThatIsLarge_GetsFilesOfBoundedSize()
    {
        await RunAsync("CREATE TABLE # PARTITIONED BY (p) AS SELECT range AS n, hash(n)::DOUBLE AS x, n < 9 AS p FROM range(800000)");

        Assert.All(DataFiles, file => Assert.InRange(new FileInfo(file).Length, 1, 4 * WritingCluster.FileBytes));
        Assert.Equal("False,799991,9; True,9,0", await RowsAsync("SELECT p, count(DISTINCT x), min(n) FROM # GROUP BY p ORDER BY p"));
        Assert.Equal("799999", await RowsAsync("SELECT n FROM # WHERE n > 799998"));
    }

    private static bool IsShared(SqlStatementResult result) => result.Plan!.Reason.Contains("The parts wrote", StringComparison.Ordinal);

    private string Expand(string text) =>
        text.Replace("#", _name, StringComparison.Ordinal).Replace("@", $"'{_input}'", StringComparison.Ordinal);

    private Task<SqlStatementResult> RunAsync(string statement) => _cluster.ExecuteAsync(Expand(statement));

    private Task<string> RowsAsync(string query) => _cluster.RowsAsync(Expand(query));

    private async Task<SqlStatementResult> CompareAsync(string statement)
    {
        var shared = await RunAsync(statement);
        var whole = await RunAsync(statement.Replace("#", "#_whole", StringComparison.Ordinal) + OnOneSilo);

        Assert.True(IsShared(shared), shared.Plan!.Reason);
        Assert.False(IsShared(whole));
        Assert.Equal((whole.Rows, whole.Version), (shared.Rows, shared.Version));
        Assert.Equal(whole.Warnings, shared.Warnings);
        Assert.Equal(await RowsAsync("DESCRIBE FROM #_whole"), await RowsAsync("DESCRIBE FROM #"));
        Assert.Equal("0", await RowsAsync("SELECT count(*) FROM (FROM #_whole EXCEPT ALL FROM #)"));
        return shared;
    }

    /// <summary>Silos that split every statement, and let a test interfere with the parts.</summary>
    public sealed class WritingCluster : SqlCluster
    {
        internal const long FileBytes = 1 << 20;

        internal Func<IIncomingGrainCallContext, SqlPart, Task>? OnPart { get; set; }

        private protected override void Configure(ClusterSqlOptions options) =>
            (options.SplitBytes, options.MergeBytes, options.Threads, options.FileBytes) = (0, 32 << 10, 1, FileBytes);

        private protected override void Configure(ISiloBuilder silo) => silo.AddIncomingGrainCallFilter(call =>
            OnPart is { } interfere && call.Request.GetArgumentCount() > 0
            && call.Request.GetArgument(0) is SqlPart part
                ? interfere(call, part)
                : call.Invoke());
    }
}
