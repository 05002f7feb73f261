using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Tests.Sql.Splitting;

namespace Cluster.Tests.Sql.Inputs;

[Collection(nameof(SplittingCluster))]
public sealed class StoreQueryTests(SplittingCluster cluster) : InputTests(cluster)
{
    private readonly string _name = Guid.NewGuid().ToString("N");

    private string Local => Path.Combine(Fixture.StoreFolder, _name);

    private string Root => $"store://main/{_name}";

    [LongestTheory]
    [InlineData("'@'")]
    [InlineData("'@/'")]
    [InlineData("'@/a.csv'")]
    [InlineData("'@/*.csv'")]
    [InlineData("'@/**/?.csv'")]
    [InlineData("'@/[!a].csv'")]
    [InlineData("'@/*/[a-c].csv'")]
    [InlineData("read_csv(['@/b.csv', '@/y=1/**'])")]
    [InlineData("read_csv('@/*.csv', header = true)")]
    [InlineData("read_csv( /* ü */ ['@/y=1/*', $$@/a.csv$$], all_varchar = true)")]
    public async Task Path_InAStore_MeansTheSameFilesAsALocalOne(string from)
    {
        foreach (var file in new[] { "a.csv", "b.csv", ".hidden.csv", "it's [ü 26-01].csv", "y=1/c.csv", "_temporary/d.csv" })
            Write(file, $"n,name\n{file.Length},x\n");

        Assert.Equal(await RowsAsync(Local), await RowsAsync(Root));

        async Task<object> RowsAsync(string root) => (await AskAsync(
            $"SELECT replace(filename[length('@') + 1:], '\\', '/'), filename ^@ '@', * FROM {from} ORDER BY 1"
                .Replace("'@", $"'{root}", StringComparison.Ordinal).Replace("$@", $"${root}", StringComparison.Ordinal))).Rows;
    }

    [LongestTheory]
    [InlineData("SELECT filename, * FROM '@/a.parquet'", "@/a.parquet|1")]
    [InlineData("SELECT a.filename, file_row_number, a.* FROM '@/a.parquet'", "@/a.parquet|0|1")]
    [InlineData("SELECT n FROM read_parquet('@/*.parquet', union_by_name = true)t WHERE t.filename = '@/a.parquet'", "1")]
    [InlineData("FROM read_parquet('@/a.parquet', filename = true)", "1|@/a.parquet")]
    [InlineData("FROM read_parquet('@/a.parquet', filename = 'source') AS t(x, y)", "1|@/a.parquet")]
    [InlineData("SELECT file_name, num_rows FROM parquet_file_metadata('@/a.parquet')", "@/a.parquet|1")]
    [InlineData("SELECT filename, size FROM read_text('@/a.csv')", "@/a.csv|4")]
    [InlineData("SELECT filename, n FROM '@/*.csv' ORDER BY n", "@/a.csv|1 @/[ab].csv|2")]
    [InlineData("SELECT filename, n FROM read_csv('@/*.csv', header = true) ORDER BY n", "@/a.csv|1 @/[ab].csv|2")]
    [InlineData("SELECT filename, * FROM '@/a.jsonl'", "@/a.jsonl|3")]
    public async Task ColumnsThatNameAFile_HaveItsStorePath(string text, string expected)
    {
        Write("a.csv", "n\n1\n");
        Write("[ab].csv", "n\n2\n");
        Write("a.jsonl", "{\"n\": 3}\n");
        await Fixture.Client.Sql.ExecuteAsync(SqlQuery.FromText($"COPY (SELECT 1 AS n) TO '{Root}/a.parquet'"), Token);

        var table = await AskAsync(text.Replace("@", Root, StringComparison.Ordinal));

        Assert.Equal(expected.Replace("@", Root, StringComparison.Ordinal), Text(table));
    }

    /// <summary>A bucket may have such names, whichever system the silos run on.</summary>
    [LongFact]
    public async Task Names_ThatWindowsForbidsOrConfuses_KeepTheirRowsAndPartitions()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && !Disk.HasWindowsRules, "The folder of the store cannot have such files.");
        string[] names = ["t=12:00/CON.csv", "t=a./x.csv", "t=b/X.csv", "t=b/x.csv"];
        foreach (var (number, name) in names.Index())
            Write(name, $"n\n{number}\n");
        Write("_temporary/t=1:0/x.csv", "n\n9\n");

        var table = await AskAsync($"SELECT replace(filename, '{Root}/', ''), t, n FROM '{Root}' ORDER BY n");

        Assert.Equal("t=12:00/CON.csv|12:00|0 t=a./x.csv|a.|1 t=b/X.csv|b|2 t=b/x.csv|b|3", Text(table));
        Assert.Equal("0", Text(await AskAsync($"SELECT con.n FROM '{Root}/{names[0]}'")));
    }

    [LongFact]
    public async Task PlansAndColumnNames_HaveTheStorePath()
    {
        Write("a.csv", "n\n1\n");

        var table = await AskAsync($"SELECT (SELECT max(n) FROM '{Root}/a.csv')");
        var plan = await AskAsync($"EXPLAIN ANALYZE FROM '{Root}/a.csv'");

        Assert.Contains($"{Root}/a.csv", table.Columns[0].Name, StringComparison.Ordinal);
        Assert.Contains("store:/", Text(plan), StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData("SELECT carrier, sum(delay) FROM 'trips' GROUP BY 1")]
    [InlineData("SELECT count(*), sum(id) FROM 'trips/0*.parquet'")]
    [InlineData("SELECT count(*), sum(id) FROM 'trips/0.parquet'")]
    [InlineData("SELECT count(*), sum(id) FROM read_parquet('trips/*.parquet', union_by_name = true)")]
    [InlineData("SELECT sum(flights.delay) FROM 'flights.csv'")]
    public async Task Query_OverAStore_IsSplit(string text)
    {
        var plan = await new SplitAndWhole(Fixture)
        {
            ForCluster = local => local.Insert(local.IndexOf('\'', StringComparison.Ordinal) + 1, "store://data/"),
        }.CompareAsync(text);

        Assert.True(plan.IsSplit, plan.Reason);
        Assert.StartsWith("store://data/", plan.Parts[0].Reads, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Parameters_NameFiles_BesideRelativeLocalPaths()
    {
        Write("a.csv", "n\n1\n");
        Write("b.csv", "n\n2\n");

        var table = await AskAsync(
            """
            SELECT (SELECT max(filename) FROM read_csv($a, header = true)), (SELECT max(n) FROM read_csv($b)), $c,
                (SELECT count(flights.delay) FROM flights.csv), (SELECT count(trips.id) > 0 FROM trips)
            """,
            ("a", $"{Root}/*.csv"), ("b", new[] { $"STORE://MAIN/{_name}/a.csv" }), ("c", "x"));

        Assert.Equal([$"{Root}/b.csv", 1L, "x", (long)QueryFiles.Flights.Count, true], table.Rows[0]);
    }

    [LongFact]
    public async Task RepeatedQuery_FetchesNothing_UntilTheFileChanges()
    {
        Write("a.csv", "n\n1\n");
        Write("notes.txt", "Not part of the table.");
        var before = FetchedBytes;

        Assert.Equal([1L, 1L, 4L], [await FirstAsync(), await FirstAsync(), FetchedBytes - before]);
        Write("a.csv", "n\n1.5\n");
        Assert.Equal([1.5, 10L], [await FirstAsync(), (object)(FetchedBytes - before)]);

        async Task<object?> FirstAsync() =>
            SqlTable.Read((await Services<QueryRunner>()[0].RunAsync(Question($"FROM '{Root}' LIMIT 1"), Token)).Table!).Rows[0][0];
    }

    [LongFact]
    public async Task File_ReplacedAfterTheListing_FailsTheQueryByName()
    {
        Write("a.csv", "n\n1\n");
        var (store, key) = Services<FileStores>()[0].Resolve($"{Root}/a.csv");
        var file = (await store.FindAsync(key, Token))!;
        var inputs = new QueryInputs();
        var link = inputs.Pin($"{Root}/a.csv", new PinnedFile(file.Length, file.Modified, file.Version));
        Write("a.csv", "n\n22\n");

        var answer = await Services<QueryWorkers>()[0].RunAsync(Question($"FROM '{link}'") with { Inputs = inputs }, Token);

        Assert.Contains($"{Root}/a.csv changed", answer.Error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task CachedFiles_AfterTheirQuery_CannotBeReadByPath()
    {
        Write("kept.csv", "n\n1\n");
        await AskAsync($"FROM '{Root}/kept.csv' LIMIT 1");

        var copy = Assert.Single(
            Services<FileCache>().SelectMany(cache => Directory.GetFiles(cache.Folder, "*kept.csv", SearchOption.AllDirectories)));
        await FailsAsync($"FROM '{Root}/kept.csv', read_text('{copy}')", "may not be read");
    }

    [LongFact]
    public async Task Doubt_NamesTheStorePath()
    {
        Write("a.csv", "city,n\nOslo,1\nRome,2\nBonn,soon\n");

        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync($"SELECT max(n) FROM '{Root}/*.csv'"));

        Assert.Contains($"line 4 of {Root}/a.csv", failure.Message, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData("FROM '@/none/*.csv'", "No files found that match the pattern \"@/none/*.csv\"")]
    [InlineData("FROM '@/*.jsonl'", "@/bad.jsonl, line 3")]
    [InlineData("FROM 'store://other/a.csv'", "Cluster:Stores:other:Url")]
    [InlineData("FROM '@/../a.csv'", "is invalid")]
    [InlineData("FROM '@/t'", "the Delta table @/t")]
    [InlineData("FROM '@/t/p=1'", "the Delta table @/t")]
    [InlineData("FROM '@/*/*/*.parquet'", "the Delta table @/t")]
    [InlineData("FROM read_blob('@/t/p=1/*'), read_parquet('@/t/p=1/*', filename = true)", "the Delta table @/t")]
    [InlineData("FROM read_csv('@/' || 'a.csv')", "cannot be computed")]
    [InlineData("FROM '@/a.csv', read_csv('@/' || '*.csv')", "read_csv with a computed path")]
    [InlineData("FROM query('FROM ''@/a.csv''')", "cannot call query")]
    [InlineData("FROM glob('@/*')", "cluster files ls")]
    [InlineData("FROM '@/a.csv' AT (VERSION => 1)", "only tables have versions")]
    public async Task Query_ThatCannotBeAnswered_SaysWhy(string text, string expected)
    {
        Write("a.csv", "n\n1\n");
        Write("bad.jsonl", "{\"n\":1}\n\n{\"n\":x}\n{\"n\":1}\n");
        Write("t/_delta_log/0.json", "{}");
        Write("t/p=1/a.parquet", "Never read.");

        await FailsAsync(text.Replace("@", Root, StringComparison.Ordinal), expected.Replace("@", Root, StringComparison.Ordinal));
    }

    private static string Text(SqlTable table) => string.Join(' ', table.Rows.Select(row => string.Join('|', row)));

    private static SqlQuestion Question(string text) => new(text, SqlQuery.FromText(text).ParameterBytes(), QueryFiles.Folder, 10);

    private void Write(string name, string text)
    {
        var path = Path.Combine(Local, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
