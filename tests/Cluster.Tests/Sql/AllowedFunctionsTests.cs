using Cluster.Sql;

namespace Cluster.Tests.Sql;

/// <summary>Queries may call only read-only functions. If a rejected call did run, it would touch only this test's folder.</summary>
[Collection(nameof(SqlCluster))]
public sealed class AllowedFunctionsTests(SqlCluster cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("FROM query('FROM enable_logging(storage = ''file'', storage_path = ''written'')')")]
    [InlineData("FROM system.main.\"QUERY\"($$FROM query('FROM Enable_Logging(storage_path = ''written'')')$$)")]
    [InlineData("FROM query('FROM enable_' || 'logging(storage_path = ''written'')')")]
    [InlineData("FROM enable_profiling(format = 'json', save_location = 'written.json')")]
    [InlineData("FROM json_execute_serialized_sql(json_serialize_sql('FROM enable_logging(storage_path = ''written'')'))")]
    [InlineData("SELECT 1 WHERE EXISTS (FROM checkpoint())")]
    [InlineData("WITH t AS (FROM force_checkpoint()) FROM t")]
    [InlineData("EXPLAIN ANALYZE FROM enable_peg_parser()")]
    [InlineData("SUMMARIZE FROM disable_profiling()")]
    [InlineData("FROM summary((FROM truncate_duckdb_logs()))")]
    [InlineData("FROM histogram('absent', (SELECT 1 FROM disable_logging()))")]
    [InlineData("SELECT json_serialize_plan('EXPORT DATABASE ''written''')")]
    [InlineData("FROM query('SELECT write_log(''x'')')")]
    [InlineData("SELECT cluster_pack_rows(1, 0)")]
    [InlineData("FROM cluster_packed_rows(0)")]
    public async Task Function_ThatChangesSomething_IsRefused(string query)
    {
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync(query));

        Assert.Contains("only queries are answered", failure.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder.Path));
    }

    [Theory]
    [InlineData("FROM query_table('checkpoint()')")]
    [InlineData("FROM query_table(['duckdb_types', 'checkpoint()'])")]
    [InlineData("FROM histogram('checkpoint()', n)")]
    public async Task Name_ThatLooksLikeACall_StaysAName(string query)
    {
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync(query));

        Assert.Contains("Table with name checkpoint() does not exist", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FROM query('FROM ''data''')", 2)]
    [InlineData("FROM query_table('data/a.csv')", 2)]
    [InlineData("FROM histogram('data/a.csv', n)", 2)]
    [InlineData("SELECT file FROM glob('data/*') JOIN read_text('data/*') ON file LIKE '%' || filename", 1)]
    [InlineData("SELECT key FROM json_each('[1, 2, 3]'), generate_series(1, 2)", 6)]
    [InlineData("SELECT \"Delimiter\" FROM sniff_csv('data/a.csv')", 1)]
    [InlineData("SELECT 1e400, -1e400", 1)]
    public async Task Function_ThatOnlyReads_IsAnswered(string query, int rows)
    {
        Directory.CreateDirectory(_folder.File("data"));
        await File.WriteAllTextAsync(_folder.File("data/a.csv"), "n\n1\n2\n", TestContext.Current.CancellationToken);

        Assert.Equal(rows, (await AskAsync(query)).Rows.Count);
    }

    /// <summary>Scalar functions are blocked by name, so any that a new DuckDB version adds must be reviewed.</summary>
    [Fact]
    public async Task ScalarFunctions_WithSideEffects_AreThoseThatWereReviewed()
    {
        var found = await AskAsync("SELECT function_name FROM duckdb_functions() WHERE stability = 'VOLATILE' OR has_side_effects");

        Assert.Subset(
            new HashSet<object?>
            {
                "current_connection_id", "current_query", "current_query_id", "current_transaction_id", "currval", "error",
                "gen_random_uuid", "nextval", "random", "setseed", "sleep_ms", "stats", "uuid", "uuidv4", "uuidv7", "write_log",
                "cluster_pack_rows",
            },
            found.Rows.Select(row => row[0]).ToHashSet());
    }

    private async Task<SqlTable> AskAsync(string text)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = _folder.Path;
        return await cluster.Client.Sql.QueryAsync(query, TestContext.Current.CancellationToken);
    }
}
